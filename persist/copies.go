package persist

import (
	"fmt"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// copies tracks the copying of a member's entries to newer segments. When the copies are complete,
// they replace the originals, so that old segments can be released. A truncation, a compaction or
// the installation of a snapshot aborts the copying.
type copies struct {
	entries entryIndex
	// next and last are the indexes of the next and of the last entry to be copied. next is zero if
	// no copying is in progress.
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
	// Copying a member's entries can take several records. If this record does not continue the
	// previous one, the copying starts anew at c.First. That is valid even for a record from the
	// middle of the copying: recovery may begin there, because older segments were released. The
	// entries before c.First have then been released too, or are copied again later.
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
