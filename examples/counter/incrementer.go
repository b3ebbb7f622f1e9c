package main

import (
	"fmt"
	"io"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/scheduler"

	raft "example.com/raftactor/actor"
)

const (
	// inflightMax limits the commands without a reply.
	inflightMax = 64
	// retryPause keeps a member that rejects at once from being asked in a hot loop.
	retryPause = 20 * time.Millisecond
)

// An incrementer is an ordinary actor. It proposes increments to a member, and counts them as the
// member applies them.
//
// When the leader fails, the outcome of some commands is unknown. The incrementer sends them again.
// They have numbers in a session, so the group applies each one once. The incrementer stays with
// its member: "Across processes" in docs/programming/protoactor.md shows how an actor survives the
// loss of any member.
type incrementer struct {
	member *actor.PID
	// fromIndex is the first index of the subscription, and total the number of increments.
	fromIndex, total uint64
	out              io.Writer
	halfWay          func()
	done             chan<- error

	session uint64
	// The commands from lowest to last are in flight, except those in isAnswered.
	lowest, last uint64
	isAnswered   map[uint64]bool
}

// retry is the tag of a rejected request whose pause is over.
type retry uint64

func (i *incrementer) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		i.lowest, i.isAnswered = 1, map[uint64]bool{}
		ctx.Request(i.member, &raft.Subscribe{FromIndex: i.fromIndex})
		ctx.Request(i.member, &raft.OpenSession{})
	case *raft.SessionOpened:
		i.session = m.Session
		i.proposeMore(ctx)
		i.endAfter(ctx, 0)
	case *raft.Proposed:
		i.isAnswered[m.Tag] = true
		for ; i.isAnswered[i.lowest]; i.lowest++ {
			delete(i.isAnswered, i.lowest)
		}
		i.proposeMore(ctx)
	case *raft.Rejected:
		i.onRejected(ctx, m)
	case retry:
		if i.session == 0 {
			ctx.Request(i.member, &raft.OpenSession{})
		} else {
			i.propose(ctx, uint64(m))
		}
	case *raft.Applied:
		i.onApplied(ctx, m)
	case *raft.SubscriptionEnded:
		i.done <- fmt.Errorf("the subscription has ended: %v", m.Reason)
		ctx.Stop(ctx.Self())
	}
}

func (i *incrementer) proposeMore(ctx actor.Context) {
	for i.last < i.total && i.last+1-i.lowest < inflightMax {
		i.last++
		i.propose(ctx, i.last)
	}
}

func (i *incrementer) propose(ctx actor.Context, sequence uint64) {
	ctx.Request(i.member, &raft.Propose{
		Command: []byte("1"),
		Session: i.session, Sequence: sequence, LowestUnanswered: i.lowest,
		Tag: sequence, // comes back in the reply
	})
}

// onRejected repeats a request after a pause, unless it can never succeed.
func (i *incrementer) onRejected(ctx actor.Context, m *raft.Rejected) {
	switch m.Code {
	case raft.Code_INVALID, raft.Code_TOO_LARGE, raft.Code_DENIED, raft.Code_SESSION_EXPIRED:
		i.done <- m.Err()
		ctx.Stop(ctx.Self())
	default:
		pause := max(retryPause, time.Duration(m.RetryAfterMs)*time.Millisecond)
		timers := scheduler.NewTimerScheduler(ctx.ActorSystem().Root)
		timers.SendOnce(pause, ctx.Self(), retry(m.Tag))
	}
}

// onApplied handles a command of the subscription. Their numbers count from 1.
func (i *incrementer) onApplied(ctx actor.Context, m *raft.Applied) {
	if m.Number%max(i.total/4, 1) == 0 {
		fmt.Fprintf(i.out, "applied %d increments, the last at index %d in term %d\n", m.Number,
			m.Index, m.Term)
	}
	if m.Number == (i.total+1)/2 {
		i.halfWay()
	}
	i.endAfter(ctx, m.Number)
}

// endAfter stops the actor if all increments are applied.
func (i *incrementer) endAfter(ctx actor.Context, applied uint64) {
	if applied == i.total {
		i.done <- nil
		ctx.Stop(ctx.Self())
	}
}
