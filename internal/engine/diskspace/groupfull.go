package diskspace

import (
	"math"
	"time"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// diskRefusal reports DISK_FULL on a member whose own disk has room, while the full disks of others
// make its group refuse commands. The leader knows that, and notifies the others. They stay ready:
// they serve reads, and no other member would accept a command.
type diskRefusal struct {
	*core.Member
	room   *Tracker
	outbox *peers.Outbox

	// cause is the member that the problem names, or None without one.
	cause node.ID
	// isRefusing is the content of the last notice, sent or received, in term and at noticedAt.
	isRefusing bool
	term       node.Term
	noticedAt  int64
}

const (
	// noticeInterval is the time between a refusing leader's notices. Each gives the followers a
	// turn, in which they notice new room.
	noticeInterval = time.Second
	// noticeLife ends the problem of a follower that has missed the last notice.
	noticeLife = 5 * noticeInterval
)

// onNotice handles a notice of the leader.
func (r *diskRefusal) onNotice(room *node.DiskRoom) {
	r.isRefusing, r.term, r.noticedAt = room.IsFull, r.Node.Term(), r.Clock
}

// update runs after each turn.
func (r *diskRefusal) update() {
	cause := node.None
	if r.Node.Role() == node.Leader {
		cause = r.room.fullFollower()
		r.notifyFollowers(cause != node.None || r.IsDiskFull())
	} else if r.isRefusing {
		r.isRefusing = r.term == r.Node.Term() && r.ticksSinceNotice() <= r.Config.Ticks(noticeLife)
		if r.isRefusing {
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

func (r *diskRefusal) notifyFollowers(isRefusing bool) {
	isDue := isRefusing && r.ticksSinceNotice() >= r.Config.Ticks(noticeInterval)
	if isRefusing == r.isRefusing && !isDue {
		return
	}
	r.isRefusing, r.term, r.noticedAt = isRefusing, r.Node.Term(), r.Clock
	for _, m := range r.Node.Configuration().Members {
		if m.ID != r.Config.ID {
			notice := &node.DiskRoom{FreeBytes: ampleBytes, IsFull: isRefusing}
			r.outbox.Send(&node.PeerEnvelope{To: m.ID, Room: notice})
		}
	}
}

func (r *diskRefusal) ticksSinceNotice() int { return int(r.Clock - r.noticedAt) }

// TicksUntilDue returns the time of the next update.
func (r *diskRefusal) ticksUntilDue() int64 {
	if !r.isRefusing {
		return math.MaxInt64
	}
	return r.Ticks(noticeInterval)
}

// fullFollower returns a voter whose disk is full if the others are no majority, or else None. A
// report may be old, so the fitness in the voter's replies has to confirm it.
func (d *Tracker) fullFollower() node.ID {
	if len(d.reports) == 0 {
		return node.None
	}
	full := node.None
	room := d.roomOfMajority(func(p *node.PeerStatus) int64 {
		if d.reports[p.ID].IsFull && p.Fitness.Condition == node.ConditionStalled {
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
