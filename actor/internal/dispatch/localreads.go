package dispatch

import (
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// localReads decides whether a member may answer local reads, which need no leader and may be
// stale. A member starts with an empty state machine, and passes through old states while it
// replays its log. A reader must not mistake these states for the group's state.
//
// So the member rejects local reads until it has caught up with a leader once. A member without a
// leader must instead have applied all entries that it knows to be committed; checkStart lists the
// further conditions. A rejection names the cause, and lets a client in a different process try the
// next member.
type localReads struct {
	*core.Member
	catchUp    *catchup.Tracker
	applyQueue *applyqueue.Queue
	belonging  *belonging.Tracker

	// isReadable is true once checkStart has passed. The state only gets newer afterwards, so the
	// check is not repeated.
	isReadable bool
}

// check returns the rejection of a local read that the member cannot answer now, or nil.
func (l *localReads) check(c *request.Request) *raftpb.Rejected {
	if !c.AllowStale {
		return nil
	}
	if l.Machine == nil {
		return nil
	}
	reader := l.Machine.LocalReader
	if reader == nil || !reader.IsLocalRead(c.Payload) {
		return nil
	}
	if exclusion := l.belonging.Exclusion(); exclusion != nil {
		return notReadable("%s", exclusion.Detail)
	}
	s := l.Node.Status()
	if !l.isReadable {
		if rejected := l.checkStart(&s, reader); rejected != nil {
			return rejected
		}
		l.isReadable = true
	}
	if s.Leader == node.None && c.MinIndex > s.Commit {
		return notReadable("this member has the log up to index %d, and no leader to get index %d "+
			"from", s.Commit, c.MinIndex)
	}
	return nil
}

// checkStart returns nil if the state machine has caught up far enough since the member's start to
// serve local reads. Otherwise it returns a rejection that names the cause.
func (l *localReads) checkStart(s *node.Status, reader hooks.LocalReader) *raftpb.Rejected {
	applied, known := l.applyQueue.Applied(), max(s.Commit, l.catchUp.LeaderCommit())
	target := l.catchUp.Target()
	switch {
	case l.catchUp.WasDone(), target != 0 && applied >= target:
		return nil
	case s.Group == 0:
		return notReadable("this member has not bootstrapped or joined its group yet")
	case applied < s.Commit:
		return notReadable("this member is replaying its log: %d of %d entries are applied",
			applied, known)
	case s.Leader != node.None:
		return notReadable("this member is catching up with the leader: %d entries are applied",
			applied)
	case applied < known:
		return notReadable("this member has lost its leader while catching up: %d of %d entries "+
			"are applied", applied, known)
	case reader.IsEmpty():
		return notReadable("this member knows of no committed command, and has had no leader " +
			"since its start to confirm that the state is empty")
	case l.catchUp.HasJustStarted() && s.LastIndex > s.Commit:
		return notReadable("this member has just started, and waits for a leader to confirm the "+
			"entries after index %d", s.Commit)
	}
	return nil
}

func notReadable(format string, args ...any) *raftpb.Rejected {
	return reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED, format, args...)
}
