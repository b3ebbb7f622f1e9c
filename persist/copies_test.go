package persist

import (
	"testing"

	"example.com/raftactor/node"
)

// An entry that is appended during the copying stays in its segment. When the copies before it have
// filled that segment, only this entry keeps it from being released.
func TestTheOldestSegmentMayFollowTheCopies(t *testing.T) {
	in := func(number uint64) position { return position{segment: &logSegment{number: number}} }
	s := &state{last: 3, copies: copies{next: 1, last: 2}}
	for i, number := range []uint64{1, 1, 2} {
		s.entries.append(node.Index(i+1), 1, in(number), 1)
	}
	s.addCopy(1, 1, in(2), 1)
	s.addCopy(2, 1, in(3), 1)
	s.entries.release(1, s.last)
	if got := s.oldestSegment().number; got != 2 {
		t.Errorf("got segment %d, want 2", got)
	}
}
