package node

// appliedBytes counts the bytes of the entries that were applied since the start, or since the last
// installed snapshot. The node counts them itself, because a [Log] does not know the size of
// entries that have left its memory.
type appliedBytes struct {
	total int64
	// marks are the most recent samples of total, oldest first. They are at least an eighth of
	// Config.RetainBytes apart.
	marks [8]byteMark
}

// A byteMark records the value of total after the entry at index was applied.
type byteMark struct {
	index Index
	total int64
}

// add counts a run of entries that ends at last.
func (a *appliedBytes) add(last Index, bytes, retainBytes int) {
	a.total += int64(bytes)
	newest := &a.marks[len(a.marks)-1]
	if a.total-newest.total >= int64(retainBytes/len(a.marks)) {
		copy(a.marks[:], a.marks[1:])
		*newest = byteMark{last, a.total}
	}
}

// excess returns the index up to which the log must be compacted so that at most retainBytes of
// applied entries remain. It returns zero if the total is within retainBytes.
func (a *appliedBytes) excess(retainBytes int) Index {
	if a.total <= int64(retainBytes) {
		return 0
	}
	marks := a.marks[:]
	for a.total-marks[0].total > int64(retainBytes) { // the newest mark always ends the loop
		marks = marks[1:]
	}
	return marks[0].index
}
