package apply

import (
	"slices"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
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
	if a.machine.Failures == nil {
		return
	}
	a.failures = slices.DeleteFunc(a.failures, func(f hooks.Failure) bool {
		return f.Position == p
	})
	a.failures = append(a.failures, hooks.Failure{
		Position: p, Skips: append([]node.Index{}, a.Skip...),
	})
	a.saveFailures()
}

// hasSucceeded reports whether a record proves that an earlier run has applied the command at
// index. A run that has failed may have ended its process before the member recorded its stop, so
// the failures count, too.
func (a *applier) hasSucceeded(index node.Index) bool {
	return a.Past.hasApplied(index) || slices.ContainsFunc(a.failures, func(f hooks.Failure) bool {
		run := PastRun{Through: f.Index - 1, Skips: f.Skips}
		return f.Skips != nil && run.hasApplied(index) && a.wasInLog(f.Position)
	})
}

// wasInLog reports whether the log had an entry at the member's start. The record of a failure may
// have outlived its log, for example in a restore.
func (a *applier) wasInLog(p hooks.Position) bool {
	if p.Index > a.LastIndex {
		return false
	}
	entries, err := a.Storage.ReadEntries(p.Index, p.Index+1, 1)
	return err == nil && len(entries) > 0 && entries[0].Term == p.Term && entries[0].Time == p.Time
}

// dropOutdatedFailures forgets the failures at applied indices that the member does not skip.
func (a *applier) dropOutdatedFailures() {
	count := len(a.failures)
	a.failures = slices.DeleteFunc(a.failures, func(f hooks.Failure) bool {
		return f.Index <= a.applied && !slices.Contains(a.Skip, f.Index)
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
