package apply

import (
	"slices"

	"example.com/raftactor/internal/engine/hooks"
)

// loadFailures reads the positions of the commands at which the state machine failed in earlier
// runs of the member. A read error does not fail the member.
func (a *applier) loadFailures() {
	if a.machine.Failures == nil {
		return
	}
	var err error
	if a.failures, err = a.machine.Failures.Load(); err != nil {
		a.Logger.Warn("reading the note of failed commands", "error", err)
	}
}

func (a *applier) recordFailure(p hooks.Position) {
	if a.machine.Failures != nil && !slices.Contains(a.failures, p) {
		a.failures = append(a.failures, p)
		a.saveFailures()
	}
}

// dropOutdatedFailures forgets the failures at applied indices that the member does not skip.
func (a *applier) dropOutdatedFailures() {
	count := len(a.failures)
	a.failures = slices.DeleteFunc(a.failures, func(p hooks.Position) bool {
		return p.Index <= a.applied && !slices.Contains(a.Skip, p.Index)
	})
	if len(a.failures) < count {
		a.saveFailures()
	}
}

func (a *applier) saveFailures() {
	if err := a.machine.Failures.Save(a.failures); err != nil {
		a.Logger.Warn("writing the note of failed commands", "error", err)
	}
}
