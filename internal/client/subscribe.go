package client

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/reenter"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

var errOtherSubscriber = errors.New("the request names a different Subscriber: call " +
	"Client.Subscribe in that actor")

// An actorSubscription presents a stream to an actor as one subscription with plain messages,
// however many members serve it. It shares no tap, because a tap does not report its start. Its
// fields belong to one goroutine.
type actorSubscription struct {
	source *appliedStream
	actor  *reenter.Stream
	// isStarted is true once SubscriptionStarted was sent.
	isStarted bool
	// previous and number are the PreviousIndex of the next Applied, and the Number of the last
	// one.
	previous, number uint64
}

// Subscribe implements raft.Client.Subscribe.
func (c *Client) Subscribe(ctx actor.Context, m *raftpb.Subscribe) (stop func()) {
	instance, began := reenter.Of(ctx), time.Now()
	if stopEarlier := c.subscribers.Get(instance); stopEarlier != nil {
		(*stopEarlier)()
	}
	life, cancel := context.WithCancel(instance.Subscribing())
	remove := c.subscribers.Set(instance, &cancel)

	from := position{next: node.Index(m.GetFromIndex()), withResults: m.GetWithResults()}
	if from.next > 1 {
		from.group = c.router.Group()
	}
	s := &actorSubscription{source: c.newStream(from), actor: instance.Stream(life)}
	s.source.started, s.source.yield = s.sendStarted, s.sendApplied
	named := m.GetSubscriber()
	isForOther := named != nil && (named.Id != ctx.Self().Id || !delivery.IsLocal(c.system, named))
	go func() {
		defer remove()
		defer cancel()
		err := errOtherSubscriber
		if !isForOther {
			err = s.source.run(life)
		}
		if life.Err() != nil {
			return
		}
		if c.kit != nil {
			hooks.KitOf(c.system).OnStreamEnd(actorname.GroupOf(c.members[0]), err)
		}
		// Delay the last message, so that an actor that subscribes again after each end does not
		// spin.
		_ = retry.Sleep(life, reenter.RetryPause-time.Since(began))
		s.actor.Send(s.ended(err), 0)
		s.actor.Flush()
	}()
	return cancel
}

// sendStarted sends SubscriptionStarted for the first member that serves the stream. It reports
// whether the subscription continues.
func (s *actorSubscription) sendStarted() bool {
	if s.isStarted {
		return true
	}
	s.isStarted, s.previous = true, uint64(s.source.next-1)
	m := &raftpb.SubscriptionStarted{PreviousIndex: s.previous, GroupId: new(s.source.group)}
	return s.actor.Send(m, 0)
}

// sendApplied sends a command, and reports whether the subscription continues. It copies the bytes,
// because the subscribers in a member's process share them.
func (s *actorSubscription) sendApplied(a hooks.Applied) bool {
	c := &a.Command
	m := &raftpb.Applied{
		Index: uint64(c.Index), Term: uint64(c.Term), TimeUnixNano: c.Time.UnixNano(),
		Version: c.Version, GroupId: s.source.group, PreviousIndex: s.previous,
		Number:  s.number + 1,
		Command: bytes.Clone(c.Data), Result: bytes.Clone(a.Result),
	}
	s.previous, s.number = m.Index, m.Number
	return s.actor.Send(m, int(m.CreditBytes()))
}

// ended returns the last message for the error that has ended the stream.
func (s *actorSubscription) ended(err error) *raftpb.SubscriptionEnded {
	end := &raftpb.SubscriptionEnded{
		Reason: raftpb.SubscriptionEnded_STOPPED, ResumeIndex: uint64(s.source.next),
		Detail: err.Error(),
	}
	gap, isGap := errors.AsType[*raftpb.CompactedError](err)
	switch {
	case isGap:
		end.Reason, end.ResumeIndex = raftpb.SubscriptionEnded_SNAPSHOT, uint64(gap.FirstAvailable)
	case errors.Is(err, raftpb.ErrCompacted): // the new group has its own indices
		end.Reason, end.ResumeIndex = raftpb.SubscriptionEnded_SNAPSHOT, 0
	case errors.Is(err, raftpb.ErrTooLarge):
		end.Reason = raftpb.SubscriptionEnded_TOO_LARGE
	}
	return end
}
