package hosting

import (
	"cmp"
	"maps"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/platform/retry"
)

const (
	// The backoff after a failed activation doubles from StartPauseMin to startPauseMax.
	StartPauseMin, startPauseMax = 100 * time.Millisecond, 5 * time.Second
	// failureAge is how long a failure is remembered after its backoff has ended.
	failureAge = 5 * time.Second
)

// StoppedInStart is the cause that is reported for a grain that stops itself during its start,
// without a panic.
const StoppedInStart = "it stops right after its start"

// failures records the grains whose last activation failed to start, so that their next activation
// is delayed. A typical cause is a database that is down, and that should not be flooded with
// attempts. The activator's lock guards the fields.
type failures struct {
	byGrain  map[grainID]failure
	prunedAt clock.Instant
}

type grainID struct{ kind, identity string }

type failure struct {
	cause string
	// count is the number of failures in a row.
	count int
	until clock.Instant
}

// pausing returns the cause of a grain's last failure while its backoff lasts, and otherwise "".
func (f *failures) pausing(to routing.Destination) string {
	if last, ok := f.byGrain[grainID{to.Kind, to.Identity}]; ok && clock.Now() < last.until {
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

// startTime returns the time within which a grain that stops before its first request counts as
// having failed to start. The time is long, because a grain may continue its initialization in a
// message that it sends to itself. A singleton may do its whole job in that message and then stop
// on purpose, so its time is short unless it has panicked.
func (why purpose) startTime(hasPanicked bool) time.Duration {
	switch {
	case why == forPID:
		return 0
	case why == forSingleton && !hasPanicked:
		return startPatience
	}
	return startPauseMax
}

// record records how an activation has ended, and starts or clears the grain's backoff.
func (f *failures) record(a *activation, why purpose) {
	id, cause := grainID{a.grain.Kind, a.grain.Identity}, a.cause()
	if cause == "" && !a.hasServed.Load() && !a.isDraining.Load() && a.mayRun() &&
		clock.Now()-a.began < why.startTime(a.lastPanic.Load() != nil) {
		cause = *cmp.Or(a.lastPanic.Load(), new(StoppedInStart))
	}
	if cause == "" {
		delete(f.byGrain, id)
		return
	}
	if f.byGrain == nil {
		f.byGrain = map[grainID]failure{}
	}
	earlier := f.byGrain[id].count
	pause := retry.Backoff(StartPauseMin, startPauseMax, earlier)
	f.byGrain[id] = failure{cause: cause, count: earlier + 1, until: clock.Now() + pause}
}

// prune deletes old failures, at most once a second.
func (f *failures) prune() {
	if at := clock.Now(); len(f.byGrain) > 0 && at-f.prunedAt > time.Second {
		f.prunedAt = at
		maps.DeleteFunc(f.byGrain, func(_ grainID, last failure) bool {
			return at > last.until+failureAge
		})
	}
}

// isProblem reports whether the status should list the failure. A single early stop does not count,
// because another actor may have stopped the grain on purpose.
func (f failure) isProblem() bool { return f.cause != StoppedInStart || f.count > 1 }
