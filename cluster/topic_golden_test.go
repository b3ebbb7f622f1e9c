package raftcluster

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/topics"
	"example.com/raftactor/internal/harness/simtest"
)

// The snapshot of the store contains the subscriptions of "news". Its log then adds and restores
// those of "städte", removes two of "news", has a removal that comes too late, and lets the system
// "left" leave.
func TestTheGoldenSubscriptionsAreReadWhole(t *testing.T) {
	t.Parallel()
	want := []topics.Subscription{
		{Topic: "news", Sort: topics.Actor, Scope: "db1:8080", Name: "$1", System: "first"},
		{Topic: "news", Sort: topics.Actor, Scope: "old:8080", Name: "$2"},
		{Topic: "news", Sort: topics.Grain, Scope: "Mailer", Name: "ann"},
		{Topic: "städte", Sort: topics.Actor, Scope: "db1:8080", Name: "$1", System: "first"},
		{Topic: "städte", Sort: topics.Grain, Scope: "Mailer", Name: "3:a/b"},
	}
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o := founders(t, 1, 0)[0]
		o.Raft.Dir = unpackArchive(t, "internal/topics/testdata/topics.zip")
		if got, _ := readTopics(t, w.System(), o); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// A founder of 32080006 subscribed its actor "reader" and the grains ann, bob and eve to "news",
// and unsubscribed eve. It then took the backup and its snapshot. The log subscribes the reader and
// the grain "3:a/b" to "städte", unsubscribes bob, and has the subscription of a second process,
// which then leaves.
func TestTheGoldenTopicsKeepTheirSubscribersAndDeliver(t *testing.T) {
	t.Parallel()
	reader := func(topic string) topics.Subscription {
		return topics.Subscription{
			Topic: topic, Sort: topics.Actor, Scope: "node1:8080", Name: "reader",
			System: "RuqZ6StnyoDzqSjfQhMg3i",
		}
	}
	grain := func(topic, identity string) topics.Subscription {
		return topics.Subscription{Topic: topic, Sort: topics.Grain, Scope: "k", Name: identity}
	}
	for name, want := range map[string]struct {
		subscriptions []topics.Subscription
		marks         topics.Marks
		deliveries    []string
	}{
		"backup": {
			[]topics.Subscription{reader("news"), grain("news", "ann"), grain("news", "bob")},
			topics.Marks{105: 946684808720},
			[]string{"news to ann", "news to bob"},
		},
		"store": {
			[]topics.Subscription{
				reader("news"), grain("news", "ann"), reader("städte"), grain("städte", "3:a/b"),
			},
			topics.Marks{105: 946684808720, 87: 946684813723},
			[]string{"news to ann", "städte to 3:a/b"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(e *estate) {
				golden := unpackArchive(e.T, "../persist/testdata/32080006/topics.zip")
				m := e.machines[0]
				e.crash(m)
				m.options.Raft.Dir = filepath.Join(golden, "store")
				if name == "backup" {
					e.wipe(m)
					e.ctlAt(m, "restore", "--all", filepath.Join(golden, "backup"))
				}
				time.Sleep(time.Minute) // the data has later times than the simulation
				m.Restart()
				got, marks := readTopics(e.T, m.System, m.options)
				if !slices.Equal(got, want.subscriptions) || !maps.Equal(marks, want.marks) {
					e.Errorf("got %v with the marks %v, want %v with %v", got, marks,
						want.subscriptions, want.marks)
				}
				deliveries := e.startAndPublish(m, "news", "städte")
				if !slices.Equal(deliveries, want.deliveries) {
					e.Errorf("got the deliveries %q, want %q", deliveries, want.deliveries)
				}
			})
		})
	}
}

// readTopics opens the cluster's group without a provider, which would remove the subscriptions of
// actors that have ended.
func readTopics(
	t *testing.T, system *actor.ActorSystem, o Options,
) (all []topics.Subscription, marks topics.Marks) {
	t.Helper()
	g, err := raftactor.Open(system, "test", o.withDefaults().Raft, roster.Apply)
	if err != nil {
		t.Fatal(err)
	}
	err = g.Read(t.Context(), func(s *roster.State) {
		all, marks = slices.Collect(s.Topics.All()), maps.Clone(s.Topics.Marks)
	})
	if err = errors.Join(err, g.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	return all, marks
}

// startAndPublish publishes the name of each topic in it, and returns the sorted deliveries to the
// grains of a machine.
func (e *estate) startAndPublish(m *machine, names ...string) (deliveries []string) {
	var mu sync.Mutex // guards deliveries
	m.kinds = []*cluster.Kind{newKind(func(ctx actor.Context, topic string) bool {
		mu.Lock()
		defer mu.Unlock()
		deliveries = append(deliveries, topic+" to "+cluster.GetClusterIdentity(ctx).Identity)
		return false
	})}
	e.start(m)
	m.node.PubSub.Start()
	e.settle()
	for _, topic := range names {
		_, err := m.node.Publisher().Publish(e.Context(), topic, wrapperspb.String(topic))
		if err != nil {
			e.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	mu.Lock()
	defer mu.Unlock()
	return slices.Sorted(slices.Values(deliveries))
}
