package core

import (
	"slices"

	"example.com/raftactor/node"
)

// A Backlog measures for how long a position has been behind a target that only rises, such as the
// applied index behind the commit index. Times are in ticks.
type Backlog struct {
	// marks are earlier targets that the position has not reached, the oldest first. Their distance
	// grows with the delay, so there are few of them, and the error is an eighth of the delay.
	marks []backlogMark
}

type backlogMark struct {
	target node.Index
	since  int64
}

func (b *Backlog) Update(position, target node.Index, now int64) {
	b.marks = slices.DeleteFunc(b.marks, func(m backlogMark) bool {
		return m.target <= position || position >= target
	})
	isDue := position < target
	if !b.IsEmpty() {
		last := b.marks[len(b.marks)-1]
		isDue = last.target < target && now-last.since > b.Delay(now)/8
	}
	if isDue {
		b.marks = append(b.marks, backlogMark{target, now})
	}
}

func (b *Backlog) IsEmpty() bool { return len(b.marks) == 0 }

// Delay returns the time for which the oldest work has waited, as far as the last update shows.
func (b *Backlog) Delay(now int64) int64 {
	if b.IsEmpty() {
		return 0
	}
	return now - b.marks[0].since
}
