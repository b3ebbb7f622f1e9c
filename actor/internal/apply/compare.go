package apply

import (
	"slices"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// compare answers a Compare with this member's value, either now or once the index is applied.
func (a *applier) compare(c *Compare) {
	switch c.Subject {
	case node.SubjectState:
		if c.Index >= a.applied {
			a.hashes.wanted = c.Index
			a.hashIfWanted()
		}
	case node.SubjectHashRequest:
		// Keep the lowest requested index. A lagging member that always moved on to the newest request
		// would never reach it.
		if a.hashes.demanded <= a.applied || c.Index < a.hashes.demanded {
			a.hashes.demanded = c.Index
			a.hashIfWanted()
		}
	case node.SubjectSkipped:
		if len(a.skipQuestions) < hooks.SkipMax && !slices.Contains(a.skipQuestions, c.Index) {
			a.skipQuestions = append(a.skipQuestions, c.Index)
			a.answerSkipQuestions()
		}
	}
}

// answerSkipQuestions reports to the member, for each index in skipQuestions that is now applied,
// whether its command was withheld from the state machine. It sends no answer if that is no longer
// known.
func (a *applier) answerSkipQuestions() {
	a.skipQuestions = slices.DeleteFunc(a.skipQuestions, func(index node.Index) bool {
		if known := &a.sessions.Suppressed; index <= a.applied && index >= known.From {
			found := &Found{Subject: node.SubjectSkipped, Index: index}
			if known.Contains(index) {
				found.Value = 1
			}
			a.ctx.Send(a.Member, found)
		}
		return index <= a.applied
	})
}
