package apply

import (
	"hash/crc32"
	"slices"

	"example.com/raftactor/node"
)

// A restarted member applies the commands after its snapshot again, and must get the results that
// it had before. The checksum for that comparison is a sum with one term for each result, so the
// checksum since any snapshot is a difference of two sums.

// A ResultSum is a checksum of the results after a snapshot.
type ResultSum struct {
	// Snapshot is the index of the snapshot, or zero for the beginning of the log.
	Snapshot node.Index
	Total    uint64
}

// A PastRun describes the commands that an earlier run of the member has applied.
type PastRun struct {
	// Through is the index of the last command, or of an applied entry after it. It is zero if no
	// run is known.
	Through node.Index
	// Skips lists the indices that the run was set to skip.
	Skips []node.Index
	// Results covers the commands up to Through. It is nil if no replay can be compared with them.
	Results *ResultSum
	// Scheme is the Scheme of the run's hooks.ResultChecksum.
	Scheme uint32
}

// hasApplied reports whether the run has passed the command at index to the state machine.
func (r *PastRun) hasApplied(index node.Index) bool {
	return index <= r.Through && !slices.Contains(r.Skips, index)
}

// A RunEnd describes the commands that a stopped applier has applied.
type RunEnd struct {
	// Through and Scheme are as in [PastRun].
	Through node.Index
	Scheme  uint32
	// Sums has an element for each snapshot from which the next run may start, unless the results
	// since that snapshot are unknown.
	Sums []ResultSum
}

// Replayed reports the end of the comparison with [Config].Past. The applier sends it once if
// Past.Results is set.
type Replayed struct{ Outcome ReplayOutcome }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (Replayed) IgnoreDeadLetterLogging() {}

// A ReplayOutcome is the outcome of the comparison of a replay with an earlier run.
type ReplayOutcome uint8

const (
	// ReplayUncompared means that the state machine has not applied the same commands again,
	// or that the checksums have different schemes.
	ReplayUncompared ReplayOutcome = iota
	// ReplayEqual means that the results are the same.
	ReplayEqual
	// ReplayDiffers means that at least one result has changed.
	ReplayDiffers
)

// startComparison prepares the comparison of the replay.
func (a *applier) startComparison() {
	a.checksum, a.marks = a.machine.ResultChecksum, []ResultSum{{}}
	if a.Past.Results != nil {
		a.compareAt = a.Past.Through
	}
	if a.Past.Scheme != a.checksum.Scheme {
		a.endComparison(ReplayUncompared)
	}
}

// addResult adds the result of an entry to the checksums.
func (a *applier) addResult(index node.Index, s *step) {
	if s.kind == stepResultLost { // a block with a gap has no checksum
		a.marks = nil
		a.endComparison(ReplayUncompared)
		return
	}
	result, isRetry := a.compared(s), s.kind == stepDuplicate
	if block := a.results.add(index, result, isRetry); block != nil {
		a.ctx.Send(a.Member, block)
	}
	if !isRetry && len(result) > 0 {
		a.resultsTotal += uint64(a.sumResult(result)) * uint64(2*index+1)
	}
	if index != a.compareAt {
		return
	}
	if a.resultsTotal == a.Past.Results.Total {
		a.endComparison(ReplayEqual)
	} else {
		a.endComparison(ReplayDiffers)
	}
}

func (a *applier) sumResult(result []byte) uint32 {
	if a.checksum.Sum != nil {
		return a.checksum.Sum(result)
	}
	return crc32.Checksum(result, castagnoli)
}

func (a *applier) endComparison(outcome ReplayOutcome) {
	if a.compareAt != 0 {
		a.compareAt = 0
		a.ctx.Send(a.Member, Replayed{outcome})
	}
}

// resumeResults begins the checksum anew after a restored snapshot.
func (a *applier) resumeResults(snapshot node.Index) {
	if past := a.Past.Results; past == nil || past.Snapshot != snapshot {
		a.endComparison(ReplayUncompared)
	}
	a.resultsTotal, a.marks = 0, []ResultSum{{Snapshot: snapshot}}
}

// markSnapshot records the checksum at a new snapshot. That snapshot may fail, so the mark of the
// log's snapshot, which is at the index saved, stays.
func (a *applier) markSnapshot(saved node.Index) {
	a.marks = slices.DeleteFunc(a.marks, func(m ResultSum) bool { return m.Snapshot != saved })
	a.marks = append(a.marks, ResultSum{a.applied, a.resultsTotal})
}

// runEnd describes the commands so far. After a failure, lastCommand is not applied.
func (a *applier) runEnd() *RunEnd {
	end := &RunEnd{Through: min(a.lastCommand, a.applied), Scheme: a.checksum.Scheme}
	for _, m := range a.marks {
		end.Sums = append(end.Sums, ResultSum{m.Snapshot, a.resultsTotal - m.Total})
	}
	return end
}
