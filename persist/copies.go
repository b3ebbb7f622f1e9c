package persist

import (
	"fmt"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// copies are copies of a member's entries in newer segments. When they are complete, they replace
// the entries, so that old segments can be released. A truncation, a release or a snapshot
// meanwhile ends the copying.
type copies struct {
	entries entryIndex
	// next and last are the indices of the next copy and of the last one. next is zero if no copy
	// is expected.
	next, last node.Index
}

func (s *state) startCopies(r format.Record) error {
	c, err := r.Copy()
	if err != nil {
		return err
	}
	if c.First <= s.compactedIndex || c.First > c.Last || c.Last > s.last {
		return fmt.Errorf("copying entries %d to %d: %v", c.First, c.Last, &s.logState)
	}
	// In the first segment, copies may begin in the middle: the entries before were released since,
	// or are copied again later.
	if c.First != s.copies.next || c.Last != s.copies.last {
		s.copies = copies{next: c.First, last: c.Last}
	}
	return nil
}

func (s *state) addCopy(i node.Index, term node.Term, at position, bytes int64) {
	c := &s.copies
	c.entries.append(i, term, at, bytes)
	if c.next++; i == c.last {
		s.entries.release(c.last, s.last)
		s.entries = append(c.entries, s.entries...)
		s.copiedThrough, *c = c.last, copies{}
	}
}

// addCopies adds the next copies of a member's entries.
func (b *recordBuffer) addCopies(key node.Incarnation, next format.Copy, entries []node.Entry) {
	b.add(func(b []byte) []byte { return format.AppendCopy(b, key, next) })
	for i := range entries {
		b.add(func(b []byte) []byte { return format.AppendEntry(b, key, &entries[i]) })
	}
}
