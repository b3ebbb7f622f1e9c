package raftcluster

import (
	"cmp"
	"maps"
	"time"

	"example.com/raftactor/internal/platform/async"
)

const (
	// The pause of a grain after a failed activation doubles from startPauseMin to startPauseMax.
	startPauseMin, startPauseMax = 100 * time.Millisecond, 5 * time.Second
	// failureAge is the time after its pause for which a failure is remembered.
	failureAge = 5 * time.Second
)

// stoppedInStart is the cause for a grain that gives up without a panic.
const stoppedInStart = "it stops right after its start"

// failures are the grains whose last activations have ended in their start. Their database may be
// down, and should not get a storm of attempts. The host's lock guards them.
type failures struct {
	byGrain  map[grainID]failure
	prunedAt instant
}

type grainID struct{ kind, identity string }

type failure struct {
	cause string
	// count is the number of failures in a row.
	count int
	until instant
}

// pausing returns the cause if a grain may not start yet, and otherwise "".
func (f *failures) pausing(to destination) string {
	if last, ok := f.byGrain[grainID{to.kind, to.identity}]; ok && now() < last.until {
		return last.cause
	}
	return ""
}

// A purpose is the reason for which a grain is activated.
type purpose int

const (
	forPID purpose = iota
	forRequest
	forSingleton
)

// startTime returns the time within which a stop without any request is a failed start. The start
// may go on in a message that the grain sends to itself. But that may be all a singleton's work.
func (why purpose) startTime(hasPanicked bool) time.Duration {
	switch {
	case why == forPID:
		return 0
	case why == forSingleton && !hasPanicked:
		return startPatience
	}
	return startPauseMax
}

// record notes how an activation has ended.
func (f *failures) record(a *activation, why purpose) {
	id, cause := grainID{a.grain.Kind, a.grain.Identity}, a.cause()
	if cause == "" && !a.hasServed.Load() && !a.isDraining.Load() && a.mayRun() &&
		now()-a.began < why.startTime(a.lastPanic.Load() != nil) {
		cause = *cmp.Or(a.lastPanic.Load(), new(stoppedInStart))
	}
	if cause == "" {
		delete(f.byGrain, id)
		return
	}
	if f.byGrain == nil {
		f.byGrain = map[grainID]failure{}
	}
	earlier := f.byGrain[id].count
	pause := async.Backoff(startPauseMin, startPauseMax, earlier)
	f.byGrain[id] = failure{cause: cause, count: earlier + 1, until: now() + pause}
}

// prune forgets old failures, once in a second.
func (f *failures) prune() {
	if at := now(); len(f.byGrain) > 0 && at-f.prunedAt > time.Second {
		f.prunedAt = at
		maps.DeleteFunc(f.byGrain, func(_ grainID, last failure) bool {
			return at > last.until+failureAge
		})
	}
}

// isProblem is false for a single stop, which another actor may have asked for.
func (f failure) isProblem() bool { return f.cause != stoppedInStart || f.count > 1 }
