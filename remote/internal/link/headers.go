package link

// headers are the encoded headers of an envelope: each key, followed by its value. A member keeps
// them until it replies, so they have limits. A message whose headers exceed one travels without
// them.
type headers []byte

const headersMax, headersBytesMax = 64, 8 << 10

func encodeHeaders(all map[string]string) headers {
	if len(all) == 0 || len(all) > headersMax {
		return nil
	}
	var c coder
	for key, value := range all {
		c.string(&key)
		c.string(&value)
	}
	if len(c.data) > headersBytesMax {
		return nil
	}
	return c.data
}

// decode returns nil if there are no headers, or if they are invalid.
func (h headers) decode() map[string]string {
	if len(h) == 0 || len(h) > headersBytesMax {
		return nil
	}
	all, c := map[string]string{}, coder{data: h, decodes: true}
	for len(c.data) > 0 {
		var key, value string
		c.string(&key)
		c.string(&value)
		if all[key] = value; c.failed || len(all) > headersMax {
			return nil
		}
	}
	return all
}
