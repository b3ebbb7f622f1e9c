package apply

import (
	"slices"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
)

// loadFailures reads the notes of earlier starts. Without them, a command is tried again, so an
// error fails no member.
func (a *applier) loadFailures() {
	if a.machine.Trial.Failures == nil {
		return
	}
	var err error
	if a.failures, err = a.machine.Trial.Failures.Load(); err != nil {
		a.Logger.Warn("reading the note of failed commands", "error", err)
	}
	// A machine that can be replaced gets every trial, so that members with and without a note
	// decide alike. It has no state yet.
	if len(a.failures) > 0 && len(a.machine.Trial.Indices) > 0 && a.replaceMachine() == nil {
		a.failures = nil
		a.saveFailures()
	}
}

// hasFailedAt reports whether the machine has failed at this entry, and not only at its index.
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

// dropOutdatedFailures drops the commands that the member has passed, and does not skip.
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
