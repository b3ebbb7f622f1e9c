package apply

import (
	"slices"

	"example.com/raftactor/node"
)

// A restarted member applies the commands after its snapshot again, and must get the results that
// it had before. The checksum for that comparison comes from the blocks of checksum.go, so it costs
// nothing for each command. A snapshot usually lies within a block, and a replay lacks the earlier
// results of that block. The applier therefore marks the block's sum at each snapshot, and the
// replay resumes from that sum.

// A ResultSum is a checksum of the results after a snapshot.
type ResultSum struct {
	// Snapshot is the index of the snapshot, or zero for the beginning of the log.
	Snapshot node.Index
	// BlockEntries is the length of a block, and Seed is the sum of the block at the snapshot.
	BlockEntries node.Index
	Seed         uint32
	Total        uint64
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
}

// hasApplied reports whether the run has passed the command at index to the state machine.
func (r *PastRun) hasApplied(index node.Index) bool {
	return index <= r.Through && !slices.Contains(r.Skips, index)
}

// A RunEnd describes the commands that a stopped applier has applied.
type RunEnd struct {
	// Through is as in [PastRun].
	Through node.Index
	// Sums has an element for each snapshot from which the next run may start, unless the results
	// since that snapshot are unknown or cannot be compared.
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
	// ReplayUncompared means that the state machine has not applied the same commands again, or
	// that their results cannot be compared.
	ReplayUncompared ReplayOutcome = iota
	// ReplayEqual means that the results are the same.
	ReplayEqual
	// ReplayDiffers means that at least one result has changed.
	ReplayDiffers
)

// A snapshotMark is the state of the checksum at a snapshot.
type snapshotMark struct {
	index   node.Index
	seed    uint32
	earlier uint64
}

// startComparison prepares the comparison of the replay, once the state machine exists.
func (a *applier) startComparison() {
	a.marks = []snapshotMark{{}}
	if a.Past.Results == nil {
		return
	}
	a.compareAt = a.Past.Through
	if a.machine.HasVaryingResults || a.Past.Results.BlockEntries != a.results.entries {
		a.endComparison(ReplayUncompared)
	}
}

// addResult adds the result of an entry to the checksums.
func (a *applier) addResult(index node.Index, s *step) {
	if s.kind == stepResultLost { // a block with a gap has no checksum
		a.results.resumeAfter(index, 0)
		a.marks = nil
		a.endComparison(ReplayUncompared)
		return
	}
	if block := a.results.add(index, s.reply.PlainResult(), s.kind == stepDuplicate); block != nil {
		a.ctx.Send(a.Member, block)
	}
	if index != a.compareAt {
		return
	}
	if a.results.total() == a.Past.Results.Total {
		a.endComparison(ReplayEqual)
	} else {
		a.endComparison(ReplayDiffers)
	}
}

func (a *applier) endComparison(outcome ReplayOutcome) {
	if a.compareAt != 0 {
		a.compareAt = 0
		a.ctx.Send(a.Member, Replayed{outcome})
	}
}

// resumeResults continues the checksums after a restored snapshot.
func (a *applier) resumeResults(snapshot node.Index) {
	var seed uint32
	if past := a.Past.Results; past != nil && past.Snapshot == snapshot {
		seed = past.Seed
	} else {
		a.endComparison(ReplayUncompared)
	}
	a.results.resumeAfter(snapshot, seed)
	a.marks = []snapshotMark{{index: snapshot, seed: seed}}
}

// markSnapshot records the checksum at a new snapshot. That snapshot may fail, so the mark of the
// log's snapshot, which is at the index saved, stays.
func (a *applier) markSnapshot(saved node.Index) {
	a.marks = slices.DeleteFunc(a.marks, func(m snapshotMark) bool { return m.index != saved })
	a.marks = append(a.marks, snapshotMark{a.applied, a.results.sum, a.results.earlier})
}

// runEnd describes the commands so far. After a failure, lastCommand is not applied.
func (a *applier) runEnd() *RunEnd {
	end := &RunEnd{Through: min(a.lastCommand, a.applied)}
	if a.machine == nil || a.machine.HasVaryingResults {
		return end
	}
	for _, m := range a.marks {
		end.Sums = append(end.Sums, ResultSum{
			Snapshot: m.index, BlockEntries: a.results.entries, Seed: m.seed,
			Total: a.results.total() - m.earlier,
		})
	}
	return end
}
