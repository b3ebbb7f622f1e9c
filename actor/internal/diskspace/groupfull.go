package diskspace

import (
	"math"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// groupFullReporter reports the problem DISK_FULL on a member whose own disk has space, while the
// group rejects commands because other members' disks are full. The leader detects this condition,
// and notifies the followers. The members still count as ready: they serve reads, and no other
// member would accept a command either.
type groupFullReporter struct {
	*core.Member
	tracker *Tracker
	outbox  *peers.Outbox

	// cause is the member that the DISK_FULL problem names, or None if no problem is reported.
	cause node.ID
	// isRejecting is true if the leader rejects commands, according to the last notice that this
	// member has sent or received.
	isRejecting bool
	// term and noticedAt are the term and the tick of the last notice.
	term      node.Term
	noticedAt int64
}

const (
	// noticeInterval is how often a leader notifies its followers while it rejects commands. Each
	// notice also wakes idle followers, so that they detect newly freed space.
	noticeInterval = time.Second
	// noticeTTL is how long a follower trusts the leader's notice. The leader announces only once
	// that it accepts commands again. Without an expiry, a follower that misses this message would
	// keep reporting DISK_FULL.
	noticeTTL = 5 * noticeInterval
)

// onNotice records the leader's notice of whether it rejects commands for lack of disk space.
func (r *groupFullReporter) onNotice(room *node.DiskRoom) {
	r.isRejecting, r.term, r.noticedAt = room.IsFull, r.Node.Term(), r.Clock
}

// update reports or resolves the problem DISK_FULL. On the leader, it also notifies the followers.
// It runs after each batch of mailbox messages.
func (r *groupFullReporter) update() {
	cause := node.None
	if r.Node.Role() == node.Leader {
		cause = r.tracker.fullFollower()
		r.notifyFollowers(cause != node.None || r.IsDiskFull())
	} else if r.isRejecting {
		r.isRejecting = r.term == r.Node.Term() && r.ticksSinceNotice() <= r.Config.Ticks(noticeTTL)
		if r.isRejecting {
			cause = r.Node.Leader()
		}
	}
	if cause == r.cause {
		return
	}
	switch r.cause = cause; cause {
	case node.None:
		r.Problems.Resolve(raftpb.Problem_DISK_FULL)
	case r.Node.Leader():
		r.Problems.Report(raftpb.Problem_DISK_FULL, uint64(cause),
			"the leader, member %d, refuses commands, because its disk or those of too many "+
				"voters are full: %s", cause,
			Remedy)
	default:
		r.Problems.Report(raftpb.Problem_DISK_FULL, uint64(cause),
			"the group refuses commands, because too many voters have full disks, such as "+
				"member %d: %s", cause, Remedy)
	}
}

func (r *groupFullReporter) notifyFollowers(isRejecting bool) {
	isDue := isRejecting && r.ticksSinceNotice() >= r.Config.Ticks(noticeInterval)
	if isRejecting == r.isRejecting && !isDue {
		return
	}
	r.isRejecting, r.term, r.noticedAt = isRejecting, r.Node.Term(), r.Clock
	for _, m := range r.Node.Configuration().Members {
		if m.ID != r.Config.ID {
			notice := &node.DiskRoom{FreeBytes: ampleBytes, IsFull: isRejecting}
			r.outbox.Send(&node.PeerEnvelope{To: m.ID, Room: notice})
		}
	}
}

func (r *groupFullReporter) ticksSinceNotice() int { return int(r.Clock - r.noticedAt) }

// ticksUntilDue returns the number of ticks after which update must run again.
func (r *groupFullReporter) ticksUntilDue() int64 {
	if !r.isRejecting {
		return math.MaxInt64
	}
	return r.Ticks(noticeInterval)
}

// fullFollower returns one of the voters with a full disk, if the voters with space are too few for
// a majority. Otherwise it returns None. A voter's space report may be stale, so it counts only if
// the voter's Raft replies also show ConditionStalled.
func (t *Tracker) fullFollower() node.ID {
	if len(t.reports) == 0 {
		return node.None
	}
	full := node.None
	room := t.quorumValue(func(p *node.PeerStatus) int64 {
		if t.reports[p.ID].IsFull && p.Fitness.Condition == node.ConditionStalled {
			full = p.ID
			return 0
		}
		return 1
	})
	if room > 0 {
		return node.None
	}
	return full
}
