package literal

// StringBytes returns the number of bytes that AppendString appends.
func StringBytes(s string) int {
	bytes := len(`""`) + len(s)
	for i := range len(s) {
		if escape, size := escapeAt(s, i); escape != "" {
			bytes += len(escape) - size
		}
	}
	return bytes
}

// CompactBytes returns the number of bytes that AppendCompact appends.
func CompactBytes(data []byte) int {
	bytes, isInString := len(data), false
	for i := 0; i < len(data); i++ {
		switch escape, size := escapeAt(data, i); {
		case data[i] == '"':
			isInString = !isInString
		case data[i] == '\\':
			i++
		case !isInString && IsSpace(data[i]):
			bytes--
		case escape != "":
			bytes += len(escape) - size
		}
	}
	return bytes
}
