package apply

import (
	"slices"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
)

// loadFailures reads the positions of the commands at which the state machine failed in earlier
// runs of the member. A read error does not fail the member, because without these records a
// command is merely tried again.
func (a *applier) loadFailures() {
	if a.machine.Trial.Failures == nil {
		return
	}
	var err error
	if a.failures, err = a.machine.Trial.Failures.Load(); err != nil {
		a.Logger.Warn("reading the note of failed commands", "error", err)
	}
	// If the state machine can be replaced by a new one, a failed command can be undone. Then drop the
	// records and try each command again, so that members with and without records decide alike. It is
	// safe to test this by replacing the state machine, because it has no state yet.
	if len(a.failures) > 0 && len(a.machine.Trial.Indices) > 0 && a.replaceMachine() == nil {
		a.failures = nil
		a.saveFailures()
	}
}

// hasFailedAt reports whether the state machine has failed at this very entry, and not just at an
// entry with the same index.
func (a *applier) hasFailedAt(e *node.Entry) bool {
	return slices.Contains(a.failures,
		hooks.Position{Index: e.Index, Term: e.Term, Time: e.Time})
}

func (a *applier) recordFailure(p hooks.Position) {
	if a.machine.Trial.Failures != nil && !slices.Contains(a.failures, p) {
		a.failures = append(a.failures, p)
		a.saveFailures()
	}
}

// dropOutdatedFailures forgets the failures at applied indices that the member does not skip.
func (a *applier) dropOutdatedFailures() {
	count := len(a.failures)
	a.failures = slices.DeleteFunc(a.failures, func(p hooks.Position) bool {
		return p.Index <= a.applied && !slices.Contains(a.Skips.All(), p.Index)
	})
	if len(a.failures) < count {
		a.saveFailures()
	}
}

func (a *applier) saveFailures() {
	if err := a.machine.Trial.Failures.Save(a.failures); err != nil {
		a.Logger.Warn("writing the note of failed commands", "error", err)
	}
}
