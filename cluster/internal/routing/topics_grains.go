package routing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/topics"
)

// A grain can move while messages wait for it. If they waited in its old process, newer ones would
// overtake them in the new process. So the lanes of grains are at the topic, and each batch travels
// as a request, which the grain's activator accepts or rejects. A lane posts the next batch only
// when the last one is known to be accepted.

// grainPatience is how long a batch waits for a grain that moves, fails over, or starts.
const grainPatience = 30 * time.Second

var (
	errUndecoded    = errors.New("its program lacks the type of the messages")
	errMoving       = errors.New("it was moving or stopping")
	errTopicStopped = errors.New("the topic has moved or stopped")
	errUnanswered   = errors.New("its process has not answered")
)

// An OwnerFunc returns the peer that serves a grain, or the reason why there is none.
type OwnerFunc func(v *View, kind, identity string) (*Peer, error)

// NewGrainCourier returns the courier of one topic, for the grains among its subscribers.
func (r *Router) NewGrainCourier(ownerOf OwnerFunc) *Courier {
	return r.newCourier(grainPoster{r, ownerOf}.post)
}

type grainPoster struct {
	*Router
	ownerOf OwnerFunc
}

// post is a [postFunc]. If the grain's program lacks the type of some messages, as it may during a
// deployment, the grain still gets the others.
func (p grainPoster) post(
	ctx context.Context, to topics.Subscription, messages []proto.Message,
) (*Sender, error) {
	sender, err := p.postWhole(ctx, to, messages)
	if !errors.Is(err, errUndecoded) {
		return sender, err
	}
	for len(messages) > 0 {
		run := leadingRun(messages)
		messages = messages[len(run):]
		if sender, err := p.postWhole(ctx, to, run); err != nil {
			p.Losses.record(to, len(run), err)
		} else {
			sender.Close()
		}
	}
	return p.postWhole(ctx, to, nil) // its answer covers all runs
}

// leadingRun returns the messages before the first one of a different type.
func leadingRun(messages []proto.Message) []proto.Message {
	for k, message := range messages {
		if proto.MessageName(message) != proto.MessageName(messages[0]) {
			return messages[:k]
		}
	}
	return messages
}

// postWhole offers a batch to the grain's owner, again and again while it is certain that the grain
// has not got it.
func (p grainPoster) postWhole(
	ctx context.Context, to topics.Subscription, messages []proto.Message,
) (*Sender, error) {
	began, cause := clock.Now(), errTopicStopped
	for ctx.Err() == nil && !p.isClosed() && clock.Now()-began < grainPatience {
		v := p.Current()
		peer, err := p.ownerOf(v, to.Scope, to.Name)
		if err == nil {
			err = p.confirm(ctx, peer)
		}
		if err == nil {
			sender := p.offer(peer, to, messages, clock.Now()-began)
			if err = p.awaitAcceptance(ctx, peer, sender); err == nil {
				return sender, nil
			}
			sender.Close()
			if errors.Is(err, errUndecoded) || errors.Is(err, errUnanswered) {
				return nil, err
			}
		}
		cause = err
		clock.Wait(ctx, clock.Tick, v.Replaced)
	}
	return nil, cause
}

// confirm probes a peer whose connection is new or has broken, where a batch might get lost.
func (p grainPoster) confirm(ctx context.Context, peer *Peer) error {
	if !peer.HasAnswered.Load() {
		if !p.answers(ctx, peer.Activator) {
			return fmt.Errorf("remoting does not reach %s", peer.Activator.Address)
		}
		peer.HasAnswered.Store(true)
	}
	return nil
}

func (p grainPoster) offer(
	peer *Peer, to topics.Subscription, messages []proto.Message, waited time.Duration,
) *Sender {
	sender := p.NewSender(Timing{Waited: waited, Left: grainPatience})
	destination := Destination{Lease: peer.Lease, Kind: to.Scope, Identity: to.Name}
	p.Plain.Send(peer.Activator, &actor.MessageEnvelope{
		Header:  map[string]string{DestinationHeader: destination.String()},
		Message: &cluster.PubSubAutoRespondBatch{Envelopes: messages}, Sender: sender.PID,
	})
	return sender
}

// awaitAcceptance returns nil once the activator has accepted an offer, and leaves the grain's
// answer in the sender. The activator sends no message for an acceptance. But it handles its
// messages in order, so a rejection would arrive before the answer to a later probe.
func (p grainPoster) awaitAcceptance(ctx context.Context, peer *Peer, sender *Sender) error {
	deadline := clock.Now() + grainPatience
	reply := sender.await(time.After(answerWait))
	for isAccepted := false; reply == nil && !isAccepted; {
		isOver := p.Current().Peers[peer.Lease] == nil || p.isClosed() || clock.Now() > deadline
		isAccepted = p.answers(ctx, peer.Activator)
		reply = sender.await(time.After(clock.PollPause))
		if reply == nil && !isAccepted && (isOver || ctx.Err() != nil) {
			return errUnanswered
		}
	}
	if IsRejection(reply) {
		return causeOf(reply)
	}
	return nil
}

// causeOf returns the reason for the rejection of a batch.
func causeOf(rejection any) error {
	envelope := actor.WrapEnvelope(rejection)
	if envelope.GetHeader(UndecodedHeader) != "" {
		return errUndecoded
	}
	if cause := envelope.GetHeader(CauseHeader); cause != "" {
		return fmt.Errorf("it fails to start: %s", cause)
	}
	return errMoving
}
