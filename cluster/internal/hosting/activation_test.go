package hosting

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/chain"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/routing"
)

func TestAGrainKeepsTheMailboxOfItsKind(t *testing.T) {
	isUsed := false
	newMailbox(actor.PropsFromFunc(nil, actor.WithMailbox(func() actor.Mailbox {
		isUsed = true
		return actor.Unbounded()()
	})))
	if !isUsed {
		t.Error("the mailbox was replaced")
	}
}

// Proto.Actor delivers these messages in the turn of another one, so they pass no mailbox.
func TestNoMessageFollowsAStartThatHasOutlastedTheLease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// last is the message during which the lease ends, and count its occurrence.
		last  string
		count int
		want  []string
	}{
		"ClusterInit": {"*actor.Started", 1, nil},
		"a restart":   {"*actor.Restarting", 1, nil},
		"the stash":   {"*cluster.ClusterInit", 2, []string{"*actor.Stopping", "*actor.Stopped"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var late []string
			held, seen := lease.New(1, clock.Now()+time.Hour), 0
			grain, stopped := activate(t, held, actor.PropsFromFunc(func(ctx actor.Context) {
				message := fmt.Sprintf("%T", ctx.Message())
				if !held.IsValid() {
					late = append(late, message)
				} else if message == "string" {
					ctx.Stash()
					panic("restart")
				} else if message == c.last {
					if seen++; seen == c.count {
						held.End()
						ctx.Stop(ctx.Self())
					}
				}
			}))
			grain.post("text")
			if <-stopped; !slices.Equal(late, c.want) {
				t.Errorf("got %q after the end of the lease, want %q", late, c.want)
			}
		})
	}
}

func TestNoMessageStartsInACopyThatHasLostItsShard(t *testing.T) {
	t.Parallel()
	held := lease.New(1, clock.Now()+time.Hour)
	grain, stopped := activate(t, held, actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "late" {
			t.Error("a message has started")
		}
	}))
	grain.revoke()
	grain.post("late")
	<-stopped
}

func TestWatchersSeeTheEndOfAGrainThatPanicsInItsStop(t *testing.T) {
	t.Parallel()
	for _, fatal := range []string{"*actor.Stopping", "*actor.Stopped"} {
		held := lease.New(1, clock.Now()+time.Hour)
		grain, _ := activate(t, held, actor.PropsFromFunc(func(ctx actor.Context) {
			if fmt.Sprintf("%T", ctx.Message()) == fatal {
				panic(fatal)
			}
		}))
		if err := grain.cluster.ActorSystem.Root.StopFuture(grain.pid).Wait(); err != nil {
			t.Errorf("%s: got %v, want Terminated", fatal, err)
		}
	}
}

func TestARouterIsNoGrain(t *testing.T) {
	t.Parallel()
	for routees := range 3 { // a group has none, and a pool spawns them from the kind's props
		spawn := func(
			system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext,
		) (*actor.PID, error) {
			for i := range routees {
				_, _ = actor.DefaultSpawner(system, fmt.Sprint(id, "/", i), props, parent)
			}
			return actor.DefaultSpawner(system, id, actor.PropsFromFunc(doNothing), parent)
		}
		grain, stopped := activate(t, lease.New(1, clock.Now()+time.Hour),
			actor.PropsFromFunc(doNothing, actor.WithSpawnFunc(spawn)))
		if grain.pid != nil {
			t.Fatalf("%d routees: got the grain %v, want none", routees, grain.pid)
		}
		<-stopped
	}
}

// activate starts a grain that no activator knows. The channel is closed after its stop.
func activate(t *testing.T, held *lease.Lease, props *actor.Props) (*activation, <-chan struct{}) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	c := cluster.New(system, cluster.Configure("test", noProvider{}, disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(cluster.NewKind("k", props))))
	c.StartMember() // only a member has kinds
	t.Cleanup(func() { c.Shutdown(false) })
	act := NewActivator(Config{
		Cluster: c, Router: routing.NewRouter(system, nil), Chains: new(chain.Tracker),
	})
	stopped := make(chan struct{})
	grain := newActivation(act, routing.Destination{Lease: 1, Kind: "k", Identity: "g"}, 1, held,
		func(*actor.PID) { close(stopped) })
	grain.start()
	grain.open()
	return grain, stopped
}

func doNothing(actor.Context) {}

// A noProvider is a [cluster.ClusterProvider] that lists no members.
type noProvider struct{}

func (noProvider) StartMember(*cluster.Cluster) error { return nil }
func (noProvider) StartClient(*cluster.Cluster) error { return nil }
func (noProvider) Shutdown(bool) error                { return nil }
