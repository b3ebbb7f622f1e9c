package core

import (
	"slices"

	"example.com/raftactor/node"
)

// A Backlog measures how long a position has lagged behind a rising target, for example the applied
// index behind the commit index. Times are in ticks.
type Backlog struct {
	// marks lists earlier targets that the position has not reached yet, oldest first. To keep the
	// list short, the marks get sparser as the delay grows: at a delay of 80 ticks, a new mark is
	// added only after more than 10 ticks. Delay may therefore be too low by about an eighth.
	marks []backlogMark
}

type backlogMark struct {
	target node.Index
	since  int64
}

// Update records the position and the target at the time now.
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

// IsEmpty reports whether the position had reached the target at the last Update.
func (b *Backlog) IsEmpty() bool { return len(b.marks) == 0 }

// Delay returns the age of the oldest target that the position had not reached at the last Update,
// or zero if the backlog is empty.
func (b *Backlog) Delay(now int64) int64 {
	if b.IsEmpty() {
		return 0
	}
	return now - b.marks[0].since
}
