package link

import (
	"example.com/raftactor/internal/platform/delivery"
)

// headers are the encoded headers of an actor.MessageEnvelope: each key, followed by its value. A
// message whose headers exceed a limit is sent without them.
type headers []byte

// headersBytesMax limits the encoded headers. It allows two bytes for the length of each key and
// value.
const headersBytesMax = delivery.HeadersBytesMax + 4*delivery.HeadersMax

func encodeHeaders(all map[string]string) headers {
	if len(all) == 0 || !delivery.HeadersFit(all) {
		return nil
	}
	var c coder
	for key, value := range all {
		c.string(&key)
		c.string(&value)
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
		if all[key] = value; c.failed || len(all) > delivery.HeadersMax {
			return nil
		}
	}
	return all
}
