package client

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A leader that falls silent or hangs rejects nothing. So a client whose command is late asks the
// members who leads, and repeats the command if the leader is new.

// waitPerInterval is the ratio of a command's waiting time to the interval between these status
// requests. The interval thus grows with the wait, so that a slow group does not crowd out other
// groups on the link. Until the first retry timeout, the interval is lateTicks.
const waitPerInterval = int64(retryTimeoutMin/clientTick) / lateTicks

// watchLeader asks the members for their status earlier than usual, if the command o may be waiting
// at a former leader.
func (w *clientWorker) watchLeader(o *clientRequest, now int64) {
	mayBeSilent := o.list == &w.client.commands && o.isLate() && !w.client.router.Route().IsLocal
	if mayBeSilent || o.isRepeatedCommand() {
		interval := max(lateTicks<<o.lateCount, (now-o.attempt.sentAt)/waitPerInterval)
		w.wakeAt(w.client.router.PollBy(now + min(interval, routing.PollTicksMin)))
	}
}

// watchReads handles linearizable reads that are late at a member in another system. It lets the
// router check that member, and repeats the reads that wait at a member that the client has left.
func (w *clientWorker) watchReads(now int64) {
	c, route := w.client, w.client.router.Route()
	if route == nil || route.IsLocal {
		return
	}
	isHere := false
	w.abandonAll(&c.queries, func(o *clientRequest) bool {
		if !o.isLateRead() {
			return false
		}
		isAtRoute := o.attempt.to.PID.Equal(route.PID)
		isHere = isHere || isAtRoute
		return !isAtRoute
	})
	if isHere && c.router.OnLateRead(now) {
		w.abandonAt(route, &c.queries, (*clientRequest).isMovableRead)
	}
}

// isMovableRead reports whether any member can answer a query.
func (o *clientRequest) isMovableRead() bool { return !o.first.AllowStale && o.onlyMember() == nil }

func (o *clientRequest) isLateRead() bool { return o.isMovableRead() && o.isLate() }

// abandonAt abandons the matching attempts at a member that the client has left.
func (w *clientWorker) abandonAt(
	former *routing.Route, l *requestList, matches func(*clientRequest) bool,
) {
	w.abandonAll(l, func(o *clientRequest) bool { return o.attempt.to == former && matches(o) })
}

// onLeaderKnown abandons the attempts of repeated commands if the leader is new. They may wait at a
// former leader that hangs, and their retry timeout has grown to many seconds.
func (w *clientWorker) onLeaderKnown(term uint64) {
	if term == w.leaderTerm {
		return
	}
	w.leaderTerm = term
	w.abandonAll(&w.client.commands, (*clientRequest).isRepeatedCommand)
	w.abandonAll(&w.client.openings, (*clientRequest).isRepeatedCommand)
}

var _ request.Repeater = (*clientRequest)(nil)

// OnStranded implements [request.Repeater]. It needs no mutex.
func (o *clientRequest) OnStranded(r *request.Request) {
	o.list.client.worker.post(attemptStranded{o, r})
}

// onStranded repeats a command at once whose member has appended it, but has then stalled and been
// replaced as the leader. That member may still be delivering the results of older commands, so
// this command would never count as late.
func (w *clientWorker) onStranded(o *clientRequest, r *request.Request) {
	if o.attempt.request == r && o.isIdempotent() {
		w.abandon(o)
	}
}

// isRepeatedCommand reports whether o is a command that was sent again after an overdue reply, is
// still in flight, and may go to any leader. The opening of a session counts as a command.
func (o *clientRequest) isRepeatedCommand() bool {
	return o.awaitsReply() && o.lateCount > 0 && (o.first.Kind == request.OpenSession ||
		o.first.Kind == request.Propose && o.isIdempotent() && o.list.client.term == 0)
}

// isLate reports whether a repeatable attempt at a member in another actor system has had no reply
// for lateTicks.
func (o *clientRequest) isLate() bool {
	return o.awaitsReply() && !o.attempt.to.IsLocal && o.isIdempotent() &&
		o.list.client.now()-o.attempt.sentAt >= lateTicks
}

// isStuck reports whether an attempt is late, and no older command has got a result for lateTicks
// either. While older commands finish, a late command is only waiting for its turn.
func (o *clientRequest) isStuck() bool {
	return o.isLate() && o.list.client.now()-o.waitsSince() >= lateTicks
}

// isLeftBehind reports whether an ordered command is late at a member that the client has left.
// Later commands cannot overtake it, so it must not wait there for its whole retry timeout. If that
// member still works, the command is probably just slow, and gets more time.
func (w *clientWorker) isLeftBehind(o *clientRequest, now int64) bool {
	route, to := w.client.router.Route(), o.attempt.to
	if !o.isOrdered || !o.isIdempotent() || to == route {
		return false
	}
	waited := now - o.waitsSince() - ticksOf(o.transferTime())
	if waited < lateTicks || routing.IsSameMember(to.PID, route.PID) {
		return false
	}
	return waited >= ticksOf(progressTime) || !w.client.router.IsHarmlessDetour(to)
}

// leaveStalledMembers repeats the late commands at the members that a leader knows to be stalled.
// Waiting for a timeout would not work, because a stalled member may still deliver the results of
// older commands. It does nothing if the leader is stalled, too.
func (w *clientWorker) leaveStalledMembers(leader *raftpb.Status) {
	for _, m := range leader.Members {
		if !isStalled(m) || isStalled(raftstatus.Member(leader, leader.Id)) {
			continue
		}
		stalled := actor.NewPID(m.Address, actorname.MemberName(leader.Group, node.ID(m.Id)))
		w.abandonAll(&w.client.commands, func(o *clientRequest) bool {
			return o.isLate() &&
				routing.IsSameMember(w.client.router.Identify(o.attempt.to.PID), stalled)
		})
	}
}

func isStalled(m *raftpb.MemberInfo) bool { return m.GetMachineStalled() || m.GetDiskStalled() }
