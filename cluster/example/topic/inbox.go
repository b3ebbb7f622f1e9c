package topic

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	raftcluster "example.com/raftactor/cluster"
)

// earlyMax limits the events that wait in an inbox behind one that fails.
const earlyMax = 100

// Subscribe subscribes the durable grain whose turn calls it. The grain gets the events that reach
// the topic after the subscription does. Subscribing twice changes nothing.
func Subscribe(ctx actor.Context, topic string) error {
	self := cluster.GetClusterIdentity(ctx)
	if bytes := max(len(topic), len(self.Kind)+len(self.Identity)); bytes > NameBytesMax {
		return fmt.Errorf("subscribing to a topic: a name has %d bytes, and the limit is %d",
			bytes, NameBytesMax)
	}
	raftcluster.Tell(ctx, "Topic", topic,
		&Subscription{Topic: topic, Kind: self.Kind, Identity: self.Identity})
	return nil
}

// Unsubscribe ends the subscription of the grain. Events that are on their way still arrive.
func Unsubscribe(ctx actor.Context, topic string) {
	self := cluster.GetClusterIdentity(ctx)
	raftcluster.Tell(ctx, "Topic", topic,
		&Subscription{Topic: topic, Kind: self.Kind, Identity: self.Identity, Cancel: true})
}

// An Inbox is the part of a subscriber's state for one topic. It restores the order of the events,
// because later messages of Tell overtake one that has failed.
type Inbox struct {
	// First identifies the subscription. Next is the number of the event to handle next.
	First, Next uint64
	Early       map[uint64]*Event `json:",omitzero"`
	HasEnded    bool              `json:",omitzero"`
}

// Receive calls handle for each event that is next in order. If handle panics, the turn is
// discarded, and handle gets its events again later.
func (in *Inbox) Receive(ctx actor.Context, e *Event, handle func(*Event)) {
	if e.First > in.First {
		*in = Inbox{First: e.First, Next: e.First, Early: map[uint64]*Event{}}
	}
	if in.HasEnded || e.Number < in.Next {
		return
	}
	in.Early[e.Number] = e
	for ; in.Early[in.Next] != nil; in.Next++ {
		handle(in.Early[in.Next])
		delete(in.Early, in.Next)
	}
	if len(in.Early) > earlyMax {
		in.Early, in.HasEnded = nil, true
		Unsubscribe(ctx, e.Topic)
		self := cluster.GetClusterIdentity(ctx)
		raftcluster.Tell(ctx, self.Kind, self.Identity,
			&Ended{Topic: e.Topic, Reason: fmt.Sprintf("event %d has kept failing", in.Next)})
	}
}
