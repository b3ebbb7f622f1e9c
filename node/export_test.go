package node

// RememberedStart returns the start of an incarnation in a memo, or zero.
func RememberedStart(memo []byte, of Incarnation) Start {
	_, starts, _ := decodeMemo(memo)
	for _, s := range starts {
		if s.Incarnation == of {
			return s.Start
		}
	}
	return 0
}
