package client

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// Commands go to the leader, and the group itself replaces an unhealthy leader. But streams and
// reads stay with one member, so the client has to check that member: if it is cut off or hangs, it
// is as silent as an idle group. The member cannot simply end all subscriptions whenever it is
// unhealthy, because some programs want to wait there until it recovers. A stream therefore asks
// for the status of its member, and the client decides whether to continue at a different member.

// memberCheckInterval is the time between two checks, and the timeout for each reply.
const memberCheckInterval = time.Second

// watchReads handles linearizable reads that are late at a member in another system. The client
// asks the members for their status, and switches to a fit leader if its current member is
// unhealthy. It repeats the reads that wait at a member that it has left.
func (w *clientWorker) watchReads(now int64) {
	c, route := w.client, w.client.route.Load()
	if route == nil || route.isLocal {
		return
	}
	isHere := false
	w.abandonAll(&c.queries, func(o *clientRequest) bool {
		if !o.isLateRead() {
			return false
		}
		isAtRoute := o.attempt.to.pid.Equal(route.pid)
		isHere = isHere || isAtRoute
		return !isAtRoute
	})
	switch {
	case !isHere:
	case now >= w.checkAt:
		w.checkAt, w.discoverAt = now+int64(memberCheckInterval/clientTick), now
	case w.fitLeader != nil && c.table.isUnwell(route.pid) && !isSameMember(w.fitLeader, route.pid):
		w.setRoute(w.fitLeader)
		w.abandonAt(route, &c.queries, (*clientRequest).isMovableRead)
	}
}

// isMovableRead reports whether any member can answer a query.
func (o *clientRequest) isMovableRead() bool { return !o.first.AllowStale && o.onlyMember() == nil }

func (o *clientRequest) isLateRead() bool { return o.isMovableRead() && o.isLate() }

// A memberChoice is the result of a stream's health check: the member that can serve the stream
// best, and the first index in that member's log.
type memberChoice struct {
	member     *actor.PID
	firstIndex node.Index
	// isEscape is true if the stream's current member is less healthy than the chosen member.
	isEscape bool
}

// chooseMembers checks the members periodically, and sends its choice whenever any member is ready.
func (c *Client) chooseMembers(
	ctx context.Context, current *actor.PID, choices chan<- memberChoice,
) {
	for async.Sleep(ctx, memberCheckInterval) == nil {
		persystem.IdleGate(c.system).Hold()
		choice, isReady := c.chooseMember(ctx, current)
		if !isReady {
			c.worker.post(membersNeeded{})
			continue
		}
		select {
		case choices <- choice:
		case <-ctx.Done():
		}
	}
}

// chooseMember returns the healthiest member (see grade), and whether it is ready. Among equals, it
// prefers a member in this actor system, and then the stream's current member.
func (c *Client) chooseMember(ctx context.Context, current *actor.PID) (memberChoice, bool) {
	choice, own := memberChoice{member: current}, c.table.check(ctx, current).grade
	best := own
	for _, m := range c.table.streamSources() {
		isCloser := async.IsLocal(c.system, m) && !async.IsLocal(c.system, choice.member)
		if isSameMember(m, current) || best == gradeFit && !isCloser {
			continue
		}
		r := c.table.check(ctx, m)
		if r.grade > best || r.grade == best && r.grade != gradeNotReady && isCloser {
			choice, best = memberChoice{m, r.firstIndex, r.grade > own}, r.grade
		}
	}
	return choice, best != gradeNotReady
}

// learnSources asks a member for the list of voters, unless the client already knows members beyond
// the configured ones. Otherwise a new client would report a gap in the stream merely because its
// worker had not received a status yet.
func (c *Client) learnSources(ctx context.Context, member *actor.PID) {
	if len(c.table.streamSources()) > len(c.members) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, memberCheckInterval)
	defer cancel()
	if s, err := c.BriefStatus(ctx, member); err == nil {
		c.table.setSources(c.withVoters(s))
	}
}

// isSameMember reports whether two PIDs mean one member. The id 0 matches any member at the same
// address.
func isSameMember(a, b *actor.PID) bool {
	anyMember := process.MemberName(process.GroupOf(a), 0)
	return a.GetAddress() == b.GetAddress() &&
		(a.GetId() == b.GetId() || a.GetId() == anyMember || b.GetId() == anyMember)
}
