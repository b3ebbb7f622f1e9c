package snapshots

import (
	"math"
	"time"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// A value's state can have no snapshot if its encoding would lose something, such as a pointer to a
// field. The first snapshot may be due weeks after such a program was deployed. The member
// therefore tries a snapshot now and then while its state changes: it encodes and verifies the
// state, and stores nothing. A real snapshot counts as a trial, so a busy member needs none.
//
// The hashes of states may use 0.2 % of the time, and package divergence charges the trials to that
// budget. Trials take half of it, or more if they then repeat within a minute.

const (
	// trialWaitMin is the least time between two trials, and the time from the start to the first.
	trialWaitMin = 10 * time.Second
	// trialTimeDivisor limits the trials to 0.1 % of the time.
	trialTimeDivisor = 1000
	// After a trial that takes less than quickTrialMax, the next one follows within quickTrialWait.
	quickTrialMax, quickTrialWait = 100 * time.Millisecond, 55 * time.Second
)

// trials schedules the trials of snapshots.
type trials struct {
	isRunning bool
	// index is the applied index of the last trial or snapshot, and endedAt the tick of its end.
	index   node.Index
	endedAt int64
	// cost is the time that the last trial has taken.
	cost time.Duration
	// failure is the error of the last trial, unless a snapshot has succeeded since.
	failure error
}

// wait returns the time between the end of a trial and the next one.
func (t *trials) wait() time.Duration {
	wait := max(trialWaitMin, trialTimeDivisor*t.cost)
	if t.cost < quickTrialMax {
		return min(wait, quickTrialWait)
	}
	return wait
}

// ticksUntilTrial returns the number of ticks until a trial is due, or math.MaxInt64 if none is
// needed.
func (s *ownSnapshots) ticksUntilTrial() int64 {
	t := &s.trials
	if s.Machine == nil || !s.Machine.NeedsSnapshotTrials || t.isRunning || s.running != 0 ||
		s.applyQueue.Applied() <= t.index {
		return math.MaxInt64
	}
	return t.endedAt + s.Ticks(t.wait()) - s.Clock
}

// tryIfDue starts a trial if one is due. The states of the library's own groups need none.
func (s *ownSnapshots) tryIfDue() {
	if s.ticksUntilTrial() > 0 {
		return
	}
	s.trials.index = s.applyQueue.Applied()
	if !persystem.IsManaged(s.System, s.Config.Group) {
		s.trials.isRunning = true
		s.applyQueue.Work().Add(apply.TrySnapshot{})
	}
}

// onTried records the outcome of a trial.
func (s *ownSnapshots) onTried(m *apply.SnapshotTried) {
	t := &s.trials
	t.isRunning, t.endedAt = false, s.Clock
	t.cost = max(t.cost, m.Cost) // only a complete trial shows that the cost has fallen
	switch {
	case m.Index < t.index: // the trial was needless, or a snapshot has overtaken it
	case m.IsAbandoned:
		t.index = 0
	default:
		if m.Err != nil && t.failure == nil {
			s.logFailure("the state can have no snapshot", m.Index, m.Err)
		}
		t.cost, t.failure = m.Cost, m.Err
		s.updateProblem()
	}
}

// onSnapshotSaved lets a snapshot of the state at index take the place of a trial.
func (t *trials) onSnapshotSaved(index node.Index, now int64) {
	if index >= t.index {
		t.index, t.endedAt, t.failure = index, now, nil
	}
}
