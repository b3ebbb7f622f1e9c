package persist

import (
	"slices"
	"sort"

	"example.com/raftactor/node"
)

// runBytesMax limits the size of a run, because reading one entry requires reading its whole run.
const runBytesMax = 64 << 10

// A run is a sequence of consecutive entries of one term whose records are contiguous in a segment.
type run struct {
	first   node.Index
	term    node.Term
	segment *logSegment
	offset  int64 // of the first record in the segment
	bytes   int64 // of all records, including those truncated since
}

// An entryIndex stores the positions and terms of a member's entries. For small entries, its size
// grows with the number of batches, not with the number of entries. Each run ends where the next
// one begins.
type entryIndex []run

// append adds an entry after the last one.
func (r *entryIndex) append(i node.Index, term node.Term, at position, bytes int64) {
	if n := len(*r); n > 0 {
		last := &(*r)[n-1]
		if last.segment == at.segment && last.term == term && last.offset+last.bytes == at.offset &&
			last.bytes+bytes <= runBytesMax {
			last.bytes += bytes
			return
		}
	}
	*r = append(*r, run{i, term, at.segment, at.offset, bytes})
}

// upTo returns the number of runs that begin at or before i.
func (r entryIndex) upTo(i node.Index) int {
	return sort.Search(len(r), func(k int) bool { return r[k].first > i })
}

// truncate removes the entries from index from on.
func (r *entryIndex) truncate(from node.Index) { *r = slices.Delete(*r, r.upTo(from-1), len(*r)) }

// release removes the runs that end at or before through. last is the index of the last entry.
func (r *entryIndex) release(through, last node.Index) {
	if through >= last {
		*r = nil
	} else if n := r.upTo(through + 1); n > 1 {
		*r = slices.Delete(*r, 0, n-1)
	}
}

// bytes returns the length of all records.
func (r entryIndex) bytes() (bytes int64) {
	for i := range r {
		bytes += r[i].bytes
	}
	return bytes
}
