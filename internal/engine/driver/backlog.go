package driver

import (
	"slices"

	"example.com/raftactor/node"
)

// A backlog measures for how long a position has been behind a target that only rises, such as the
// applied index behind the commit index. Times are in ticks.
type backlog struct {
	// marks are earlier targets that the position has not reached, the oldest first. Their distance
	// grows with the delay, so there are few of them, and the error is an eighth of the delay.
	marks []backlogMark
}

type backlogMark struct {
	target node.Index
	since  int64
}

func (b *backlog) update(position, target node.Index, now int64) {
	b.marks = slices.DeleteFunc(b.marks, func(m backlogMark) bool {
		return m.target <= position || position >= target
	})
	isDue := position < target
	if !b.isEmpty() {
		last := b.marks[len(b.marks)-1]
		isDue = last.target < target && now-last.since > b.delay(now)/8
	}
	if isDue {
		b.marks = append(b.marks, backlogMark{target, now})
	}
}

func (b *backlog) isEmpty() bool { return len(b.marks) == 0 }

// delay returns the time for which the oldest work has waited, as far as the last update shows.
func (b *backlog) delay(now int64) int64 {
	if b.isEmpty() {
		return 0
	}
	return now - b.marks[0].since
}
