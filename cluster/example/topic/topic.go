// Package topic is a durable topic for durable grains, to copy and adapt. Each subscriber handles
// each event once and in order, or else gets [Ended].
//
// To publish, send an [Event] to the grain of the kind "Topic" whose identity is the topic's name,
// in a call or with Tell. To receive, a durable grain calls [Subscribe], and passes each Event to
// an [Inbox] in its state.
//
// One turn may write only 512 KiB, so a topic passes each event on through relays:
//
//	publisher ──▶ Topic ──▶ Relay 0 ... Relay 63 ──▶ subscribers
//
// A subscriber that keeps failing at an event holds up no other subscriber. Its inbox collects the
// later events, and cancels the subscription when more than 100 wait. At a high rate of events,
// even a brief failure has that effect.
//
// There is no replay, and publishers do not wait for slow subscribers. Their backlog counts against
// the memory budget of the cluster, and publishing fails when that is full.
package topic

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	raftcluster "example.com/raftactor/cluster"
)

// With these limits, the messages of a relay's turn and the state of an inbox stay below 512 KiB.
const (
	// BodyBytesMax limits the encoded body of an event.
	BodyBytesMax = 2 << 10
	// NameBytesMax limits the name of a topic, and a subscriber's kind and identity together.
	NameBytesMax = 128
	// Subscribers are spread over the relays by a hash, so the first relay is full at about 9,000.
	relayCount, relaySubscribersMax = 64, 180
)

// Kinds returns the kinds "Topic" and "Relay". List both in Options.Durable.
func Kinds() []*cluster.Kind {
	return []*cluster.Kind{
		cluster.NewKind("Topic", actor.PropsFromProducer(func() actor.Actor { return &topic{} })),
		cluster.NewKind("Relay", actor.PropsFromProducer(func() actor.Actor { return &relay{} })),
	}
}

// A topic numbers its events, and sends them to the relays that have had a subscriber.
type topic struct {
	Last   uint64
	Relays []string
}

func (t *topic) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, t)
	case *Subscription:
		to := fmt.Sprint(m.Topic, "/", crc32.ChecksumIEEE([]byte(m.Identity))%relayCount)
		if !slices.Contains(t.Relays, to) {
			t.Relays = append(t.Relays, to)
		}
		m.First = t.Last + 1
		raftcluster.Tell(ctx, "Relay", to, m)
	case *Event:
		if size := proto.Size(m.Body); size > BodyBytesMax {
			// A call fails with this text. A message of Tell is listed in the status as failing.
			panic(fmt.Sprintf("the event has %d bytes, and the limit is %d: publish a reference "+
				"to its data", size, BodyBytesMax))
		}
		t.Last++
		name := cluster.GetClusterIdentity(ctx).Identity
		event := &Event{Body: m.Body, Topic: name, Number: t.Last}
		for _, to := range t.Relays {
			raftcluster.Tell(ctx, "Relay", to, event)
		}
		if ctx.Sender() != nil {
			ctx.Respond(&Receipt{Number: t.Last})
		}
	}
}

// A relay sends the events of a topic to some of its subscribers.
type relay struct{ Subscribers []subscriber }

type subscriber struct {
	Kind, Identity string
	First          uint64
}

func (r *relay) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, r)
	case *Subscription:
		r.change(ctx, m)
	case *Event:
		for _, s := range r.Subscribers {
			m.First = s.First
			raftcluster.Tell(ctx, s.Kind, s.Identity, m)
		}
	}
}

func (r *relay) change(ctx actor.Context, m *Subscription) {
	isSame := func(s subscriber) bool { return s.Kind == m.Kind && s.Identity == m.Identity }
	switch {
	case m.Cancel:
		r.Subscribers = slices.DeleteFunc(r.Subscribers, isSame)
	case slices.ContainsFunc(r.Subscribers, isSame):
	case len(r.Subscribers) == relaySubscribersMax:
		const reason = "the topic has too many subscribers: use several topics"
		raftcluster.Tell(ctx, m.Kind, m.Identity, &Ended{Topic: m.Topic, Reason: reason})
	default:
		r.Subscribers = append(r.Subscribers, subscriber{m.Kind, m.Identity, m.First})
	}
}
