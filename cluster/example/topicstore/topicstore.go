// Package topicstore keeps the subscribers of Proto.Cluster's topics in a value, to copy and adapt.
// A topic is a grain, so without a store it loses its subscribers whenever it moves.
//
// In each member, call [Open], and pass [Store.Kind] to cluster.WithKinds. After the cluster's
// Shutdown, call Shutdown or Leave on the store's Value.
//
// A running cluster needs two deployments to adopt the store. The first only opens it, and restarts
// the founders before the other processes. The second passes the kind.
//
// # Which subscribers a topic keeps
//
//   - An ordinary grain that is subscribed by its identity stays subscribed.
//   - An actor in a member stays subscribed until it stops, or its process leaves.
//   - An actor in a client is forgotten at each move, because its address is not a member's. Repeat
//     SubscribeByPid every few seconds, which adds no second subscription. The actor misses the
//     messages in between.
//   - A durable grain can subscribe by its identity, but gets nothing. Use the example topic, or
//     subscribe an ordinary grain that passes each message on with Cluster.Request.
package topicstore

import (
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor"
)

// A Store is the cluster.KeyValueStore of all topics.
type Store struct {
	Value *raftactor.Value[topics, change, bool]
}

// topics contains the encoded subscribers of each topic.
type topics = raftactor.Map[string, []byte]

// A change replaces the subscribers of a topic.
type change struct {
	Topic       string
	Subscribers []byte
}

func apply(all *topics, c change) (bool, error) {
	if len(c.Subscribers) == 0 {
		all.Delete(c.Topic)
	} else {
		all.Set(c.Topic, c.Subscribers)
	}
	return true, nil
}

// Open starts this process's member of the group "topics". It takes the options of the cluster's
// own group.
func Open(system *actor.ActorSystem, options raftactor.Options) (Store, error) {
	value, err := raftactor.Open(system, "topics", options, apply)
	return Store{value}, err
}

// Kind returns the kind of the topics that use this store.
func (s Store) Kind(logger *slog.Logger) *cluster.Kind {
	return cluster.NewKind(cluster.TopicActorKind, actor.PropsFromProducer(func() actor.Actor {
		return cluster.NewTopicActor(s, logger)
	}))
}

// Set replaces the subscribers of a topic.
func (s Store) Set(ctx context.Context, topic string, subscribers *cluster.Subscribers) error {
	data, err := proto.Marshal(subscribers)
	if err == nil {
		_, err = s.Value.Propose(ctx, change{topic, data})
	}
	return err
}

// Get returns the subscribers of a topic.
func (s Store) Get(ctx context.Context, topic string) (*cluster.Subscribers, error) {
	var data []byte
	if err := s.Value.Read(ctx, func(all *topics) { data, _ = all.Get(topic) }); err != nil {
		return nil, err
	}
	subscribers := &cluster.Subscribers{}
	return subscribers, proto.Unmarshal(data, subscribers)
}

// Clear removes all subscribers of a topic.
func (s Store) Clear(ctx context.Context, topic string) error { return s.Set(ctx, topic, nil) }
