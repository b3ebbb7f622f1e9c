package snapshots

import (
	"errors"
	"fmt"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// onFailed reports a snapshot that was not saved, and rejects the requests that wait for it. The
// node requests the next snapshot after the usual number of entries.
func (s *ownSnapshots) onFailed(m *apply.SnapshotEnded) {
	isStreamed := errors.Is(m.Err, transfer.ErrStreamed)
	if !isStreamed {
		s.reportFailure(m)
	}
	s.Step(&node.SnapshotFailed{Index: m.Meta.Index})
	// Retry replacing a damaged snapshot with backoff: each failure doubles the number of entries
	// to wait for.
	if s.damaged.err != nil {
		s.dueAt = 2*s.stateIndex(m.Meta) - s.damaged.index
	}
	rejected := reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED, "%v", m.Err)
	if isStreamed || oserror.IsFull(m.Err) {
		rejected = reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED, "%v: %s", m.Err,
			diskspace.Remedy)
	}
	for _, c := range s.requests {
		c.Reject(s.System, rejected)
	}
	s.requests = nil
	s.applyQueue.SetSnapshotAwaited(false)
	if m.Meta.Index == s.jump.To && !isStreamed {
		s.giveUpJump(s.lastFailure)
	}
}

func (s *ownSnapshots) reportFailure(m *apply.SnapshotEnded) {
	s.logFailure("snapshot failed", m.Meta.Index, m.Err)
	s.lastFailure = fmt.Sprintf("no snapshot was taken, and the log keeps growing: %v", m.Err)
	s.wasDiskFull = oserror.IsFull(m.Err)
	s.updateProblem()
	s.Publish(&event.SnapshotFailed{
		Group: s.Config.Group, Member: s.Config.ID, Index: m.Meta.Index,
		Err: m.Err,
	})
}

func (s *ownSnapshots) logFailure(message string, index node.Index, err error) {
	args := []any{"index", uint64(index), "error", err}
	if panicked, ok := errors.AsType[*apply.MachinePanic](err); ok {
		args = append(args, "stack", panicked.Stack)
	}
	s.Logger.Error(message, args...)
}

// onStalled updates the problem SNAPSHOT_FAILED when the running snapshot stalls, or when the stall
// ends.
func (s *ownSnapshots) onStalled(m snapshotStalled) {
	s.stalledAt = m.index
	if m.index != 0 {
		s.Logger.Warn("snapshot stalled", "index", uint64(m.index), "waiting", stallTime)
	}
	s.updateProblem()
}

// updateProblem reports the most urgent cause of SNAPSHOT_FAILED, or resolves the problem.
func (s *ownSnapshots) updateProblem() {
	if s.damaged.index < s.Node.Status().Snapshot {
		s.damaged = snapshotDamaged{}
	}
	switch {
	case s.damaged.err != nil:
		problem := core.NewProblem(raftpb.Problem_SNAPSHOT_FAILED, 0, "%s", s.describeDamage())
		problem.PreventsStart = true
		s.Problems.Set(problem)
	case s.stalledAt != 0:
		s.reportEffectOf(raftpb.Problem_STORAGE_STALLED,
			"the snapshot at %d has written nothing for more than %v, and the log keeps growing: "+
				"the encoding of the state or the disk hangs, or is very slow", s.stalledAt,
			stallTime)
	case s.lastFailure != "" && s.wasDiskFull:
		s.reportEffectOf(raftpb.Problem_DISK_NEARLY_FULL, "%s", s.lastFailure)
	case s.lastFailure != "":
		s.Problems.Report(raftpb.Problem_SNAPSHOT_FAILED, 0, "%s", s.lastFailure)
	case s.trials.failure != nil:
		s.Problems.Report(raftpb.Problem_SNAPSHOT_FAILED, 0, "the state can have no snapshot, so "+
			"backups fail, and the log will keep growing: %v", s.trials.failure)
	default:
		s.reportFlaw()
	}
}

// reportFlaw reports SNAPSHOT_FAILED if a restore would change the state, and otherwise resolves
// the problem.
func (s *ownSnapshots) reportFlaw() {
	if s.Machine != nil && s.Machine.Flaw != nil {
		if flaw := s.Machine.Flaw(); flaw != nil {
			s.Problems.Report(raftpb.Problem_SNAPSHOT_FAILED, 0,
				"a snapshot does not restore the state exactly: %v", flaw)
			return
		}
	}
	s.Problems.Resolve(raftpb.Problem_SNAPSHOT_FAILED)
}

// reportEffectOf reports SNAPSHOT_FAILED with a suspected cause. The status names that cause only
// if the member also has a problem of that kind.
func (s *ownSnapshots) reportEffectOf(cause raftpb.Problem_Kind, format string, args ...any) {
	problem := core.NewProblem(raftpb.Problem_SNAPSHOT_FAILED, 0, format, args...)
	problem.Cause = cause
	s.Problems.Set(problem)
}
