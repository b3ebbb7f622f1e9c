package routing

import (
	"context"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Commands go to the leader, and the group itself replaces an unhealthy leader. But a stream stays
// with one member, so the client has to check that member: if it is cut off or hangs, it is as
// silent as an idle group. The member cannot simply end all subscriptions whenever it is unhealthy,
// because some programs want to wait there until it recovers. A stream therefore asks for the
// status of its member, and decides whether to continue at a different member.
//
// The methods in this file are safe for concurrent use.

const (
	// CheckInterval is the time between two checks, and the timeout for each reply.
	CheckInterval = time.Second
	// reportFreshness is the time for which streams share a report, instead of asking again.
	reportFreshness = 100 * time.Millisecond
)

// A Choice is the result of a stream's check: the member that can serve the stream best, and the
// first index in that member's log.
type Choice struct {
	Member     *actor.PID
	FirstIndex node.Index
	// IsEscape is true if the stream's current member is less healthy than the chosen member.
	IsEscape bool
}

// WatchSource checks the members until ctx ends, and sends its choice whenever any member is ready.
func (r *Router) WatchSource(ctx context.Context, current *actor.PID, choices chan<- Choice) {
	for retry.Sleep(ctx, CheckInterval) == nil {
		persystem.IdleGate(r.system).Hold()
		choice, isReady := r.chooseSource(ctx, current)
		if !isReady {
			r.Discover()
			continue
		}
		select {
		case choices <- choice:
		case <-ctx.Done():
		}
	}
}

// chooseSource returns the healthiest member, and whether it is ready. Among equals, it prefers a
// member in this actor system, and then the stream's current member.
func (r *Router) chooseSource(ctx context.Context, current *actor.PID) (Choice, bool) {
	choice, own := Choice{Member: current}, r.check(ctx, current).grade
	best := own
	for _, m := range r.Sources() {
		isCloser := r.isLocal(m) && !r.isLocal(choice.Member)
		if IsSameMember(m, current) || best == gradeFit && !isCloser {
			continue
		}
		other := r.check(ctx, m)
		if other.grade > best || other.grade == best && best != gradeNotReady && isCloser {
			choice, best = Choice{m, other.firstIndex, other.grade > own}, other.grade
		}
	}
	return choice, best != gradeNotReady
}

// check returns a fresh report of a member, or the zero report if the member does not reply in
// time.
func (r *Router) check(ctx context.Context, member *actor.PID) report {
	if last := r.rowOf(member); time.Since(last.answeredAt) < reportFreshness {
		return last.report
	}
	ctx, cancel := context.WithTimeout(ctx, CheckInterval)
	defer cancel()
	select {
	case <-r.ask(member, forStream):
		return r.rowOf(member).report
	case <-ctx.Done():
		return report{}
	}
}

// LearnSources takes the voters from the status of a member, unless the client already knows
// members beyond the given ones. Otherwise a new client would report a gap in a stream merely
// because its worker had not received a status yet. An indirect client also waits for the voters to
// confirm their group.
func (r *Router) LearnSources(
	ctx context.Context, member *actor.PID,
	statusOf func(context.Context, *actor.PID) (*raftpb.Status, error),
) {
	if len(r.Sources()) > len(r.given) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, CheckInterval)
	defer cancel()
	s, err := statusOf(ctx, member)
	if err != nil {
		return
	}
	rowID, _ := r.recordRequest(member)
	r.recordReply(rowID, s)
	if r.isIndirect.Load() && r.isGiven(member) {
		r.group.CompareAndSwap(0, s.GroupId)
	}
	r.setSources(s)
	var checks sync.WaitGroup
	for _, voter := range r.votersOf(s) {
		if r.isUnconfirmed(voter) {
			checks.Go(func() { r.check(ctx, voter) })
		}
	}
	checks.Wait()
}

// Learners returns the learners in the status of a member. It returns none to an indirect client,
// which may not reach the addresses that they advertise.
func (r *Router) Learners(
	ctx context.Context, member *actor.PID,
	statusOf func(context.Context, *actor.PID) (*raftpb.Status, error),
) []*actor.PID {
	if r.isIndirect.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CheckInterval)
	defer cancel()
	s, err := statusOf(ctx, member)
	if err != nil {
		return nil
	}
	return r.membersOf(s, false)
}
