package raftcluster

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/cluster/internal/topics"
)

// Each delivery to a process lists its subscribers, and for small messages that list is most of the
// cost. So a topic joins the batches that are waiting in its mailbox. It collects each one, and
// publishes them together before it handles any other message, at the latest its own flushSignal.

// A flushSignal is the message that a topic sends to itself after the first collected batch.
type flushSignal struct{}

// A publication contains the messages of several calls, in their order.
type publication struct {
	calls    []topicCall
	messages []proto.Message
	bytes    int
}

// collect adds the batch of the current call to the next publication.
func (t *topic) collect(ctx actor.Context, batch *cluster.PubSubBatch) {
	bytes := routing.SizeOf(batch.Envelopes)
	if t.collected.bytes+bytes > routing.JoinedBytesMax {
		t.flush(ctx)
	}
	p := &t.collected
	if len(p.calls) == 0 {
		ctx.Send(ctx.Self(), flushSignal{})
	}
	p.calls, p.messages = append(p.calls, t.callOf(ctx)), append(p.messages, batch.Envelopes...)
	p.bytes += bytes
}

// flush publishes the collected batches, and answers their calls.
func (t *topic) flush(ctx actor.Context) {
	p := t.collected
	if len(p.calls) == 0 {
		return
	}
	t.collected = publication{}
	err := t.publish(p.calls[0], &cluster.PubSubBatch{Envelopes: p.messages})
	for _, c := range p.calls {
		if c.caller != nil {
			ctx.Send(c.caller, c.reply(&cluster.PublishResponse{}, err))
		}
	}
}

// publish sends a batch to all subscribers, and waits for none. After an error, it has sent
// nothing.
func (t *topic) publish(c topicCall, batch *cluster.PubSubBatch) error {
	ctx, cancel := c.context()
	defer cancel()
	all, _, err := c.subscriptions.of(ctx, c.topic)
	if err != nil {
		return fmt.Errorf("%w: %v", raft.ErrNotApplied, err)
	}
	byProcess := map[routing.SubscriberProcess][]*cluster.SubscriberIdentity{}
	var grains []topics.Subscription
	for _, s := range all {
		if s.Sort == topics.Actor {
			at := routing.SubscriberProcess{Address: s.Scope, System: s.System}
			byProcess[at] = append(byProcess[at], routing.IdentityOf(s))
		} else if t.canRun(s) {
			grains = append(grains, s)
		}
	}
	t.grains.Deliver(grains, batch)
	for at, subscribers := range byProcess {
		c.router.Deliver(at, &cluster.DeliverBatchRequest{
			Subscribers: &cluster.Subscribers{Subscribers: subscribers},
			PubSubBatch: batch, Topic: c.topic,
		})
	}
	return nil
}

// canRun reports whether a process can run a subscribed grain. If none can, the grain stays
// subscribed, because its kind may return.
func (t *topic) canRun(s topics.Subscription) bool {
	p, v := t.provider, t.provider.router.Current()
	if p.isDurable(v, s.Scope) {
		if !t.hasWarned {
			t.hasWarned = true
			p.logger.Warn("a subscriber's kind has become durable: unsubscribe it",
				"topic", s.Topic, "kind", s.Scope, "identity", s.Name,
				"error", errDurableSubscriber)
		}
		return false
	}
	_, err := ownerOf(v, s.Scope, s.Name)
	return !errors.Is(err, ErrUnknownKind) && !errors.Is(err, errNoOwner)
}
