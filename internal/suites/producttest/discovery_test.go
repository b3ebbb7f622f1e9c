package producttest

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// A movingGroup is the group "sum" with a client that was given the address of its first process.
type movingGroup struct {
	t         *testing.T
	world     *simtest.World
	processes []*simtest.Process
	members   []*sumValue
	outside   *simtest.Process
	client    *sumValue
}

func newMovingGroup(t *testing.T, w *simtest.World) *movingGroup {
	g := &movingGroup{t: t, world: w, processes: w.Processes(3), outside: w.Process()}
	g.members = openSum(t, g.processes...)
	g.client = g.connect()
	return g
}

func (g *movingGroup) connect() *sumValue {
	return closing(g.t)(raftactor.Connect(g.outside.System, "sum", g.processes[0].Address,
		raftactor.Options{Insecure: true}, addUp))
}

func (g *movingGroup) stop(k int) { must(g.t, g.members[k].Close(patient(g.t))) }

func (g *movingGroup) restart(k int) {
	p := g.processes[k]
	p.Restart()
	g.members[k] = closing(g.t)(raftactor.Open(p.System, "sum", p.Options, addUp))
}

// join adds a fourth voter on a new host, through this member.
func (g *movingGroup) join(k int) (*simtest.Process, *sumValue) {
	p := g.world.Process()
	p.Options.Join = g.processes[k].Address
	added := closing(g.t)(raftactor.Open(p.System, "sum", p.Options, addUp))
	waittest.Until(g.t, "the new member votes", func() bool {
		members := statusOf(g.t, added).Members
		isLearner := func(m *raft.MemberInfo) bool { return !m.Voter }
		return len(members) == 4 && !slices.ContainsFunc(members, isLearner) &&
			added.Health(g.t.Context()) == nil
	})
	return p, added
}

// replace puts a new host in the place of each of these. The old host then falls silent.
func (g *movingGroup) replace(indices ...int) {
	for _, k := range indices {
		p, added := g.join(k)
		must(g.t, g.members[k].Leave(patient(g.t)))
		time.Sleep(10 * time.Millisecond)
		g.processes[k].Silence()
		g.processes[k], g.members[k] = p, added
	}
}

// clientCalls are the ways in which a client uses its group.
var clientCalls = map[string]func(context.Context, *movingGroup) error{
	"Propose": func(ctx context.Context, g *movingGroup) error {
		_, err := g.client.Propose(ctx, 1)
		return err
	},
	"Read": func(ctx context.Context, g *movingGroup) error {
		return g.client.Read(ctx, func(*int) {})
	},
	"Watch": func(ctx context.Context, g *movingGroup) (err error) {
		for _, err = range g.client.Watch(ctx) {
			return err
		}
		return ctx.Err()
	},
	"Query.Watch": func(ctx context.Context, g *movingGroup) (err error) {
		for _, err = range totalPlus.Watch(ctx, g.client, 0) {
			return err
		}
		return ctx.Err()
	},
	"Query.GetLocal": func(ctx context.Context, g *movingGroup) error {
		_, _, err := totalPlus.GetLocal(ctx, g.client, 0, 0)
		return err
	},
	"Query.Ask": func(_ context.Context, g *movingGroup) error {
		done := make(chan error, 1)
		newProbe(g.outside.System).do(func(ctx actor.Context) {
			totalPlus.Ask(ctx, g.client, 0, func(_ int, err error) { done <- err })
		})
		return <-done
	},
	"Health": func(ctx context.Context, g *movingGroup) error {
		if err := g.client.Health(ctx); errors.Is(err, raft.ErrNotReady) {
			return err
		}
		return nil // a member that is down is a problem
	},
	"LeaderStatus": func(ctx context.Context, g *movingGroup) error {
		_, err := g.client.LeaderStatus(ctx)
		return err
	},
	"Snapshot": func(ctx context.Context, g *movingGroup) error { return g.client.Snapshot(ctx) },
	"Backup": func(ctx context.Context, g *movingGroup) error {
		return g.client.Backup(ctx, io.Discard)
	},
	"TransferLeadership": func(ctx context.Context, g *movingGroup) error {
		return g.client.TransferLeadership(ctx, statusOf(g.t, g.members[1]).Id)
	},
}

func (g *movingGroup) expectServed(calls ...string) {
	g.t.Helper()
	for _, name := range calls {
		if err := clientCalls[name](timeout(g.t, askTimeout), g); err != nil {
			g.t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAllCallsOfAClientUseTheMembersThatOneHasFound(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, first := range []string{"Propose", "Watch", "Query.Watch", "Health"} {
		t.Run(first, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g := newMovingGroup(t, w)
				g.expectServed(first)
				time.Sleep(100 * time.Millisecond)
				g.stop(0)
				time.Sleep(1500 * time.Millisecond)
				g.expectServed(slices.Sorted(maps.Keys(clientCalls))...)
			})
		})
	}
}

func TestEachCallOfAQuietClientFindsTheNewHosts(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g, clients := newMovingGroup(t, w), map[string]*sumValue{}
		for name := range clientCalls {
			g.client = g.connect()
			clients[name] = g.client
			g.expectServed(name)
		}
		g.replace(0, 1, 2)
		for name, client := range clients {
			g.client = client
			g.expectServed(name)
		}
	})
}

func TestASubscriberOfAQuietGroupFollowsItToNewHosts(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newMovingGroup(t, w)
		subscriber := newProbe(g.outside.System)
		subscriber.do(func(ctx actor.Context) { g.client.Subscribe(ctx) })
		time.Sleep(time.Second)
		g.replace(2, 1, 0)
		add(t, g.members[0], 7)
		subscriber.expectTotals(t, 7)
	})
}

func TestAQuietClientFollowsItsGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, happen := range map[string]func(*movingGroup){
		"two replacements in different orders": func(g *movingGroup) {
			g.replace(2, 1, 0)
			g.replace(0, 1, 2)
		},
		"all removals before the first stop": func(g *movingGroup) {
			for k := range 3 {
				_, added := g.join(k)
				must(g.t, added.Remove(patient(g.t), uint64(k+1)))
			}
			for k := range 3 {
				time.Sleep(time.Second)
				g.stop(k)
			}
		},
		"a restart of all members before": func(g *movingGroup) {
			for k := range 3 {
				g.stop(k)
			}
			time.Sleep(5 * time.Second)
			for k := range 3 {
				g.restart(k)
			}
			time.Sleep(5 * time.Second)
			g.replace(0, 1, 2)
		},
		"an outage of the client's network before": func(g *movingGroup) {
			g.outside.Silence()
			time.Sleep(20 * time.Second)
			g.outside.Heal()
			time.Sleep(20 * time.Second)
			g.replace(0, 1, 2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g := newMovingGroup(t, w)
				g.expectServed("Propose")
				time.Sleep(time.Second)
				happen(g)
				g.expectServed("Propose")
			})
		})
	}
}

func TestAClientDeletesItsGroupThroughTheMembersThatItHasFound(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newMovingGroup(t, w)
		g.expectServed("Propose")
		g.replace(0)
		must(t, g.client.Delete(patient(t)))
		for k, v := range g.members {
			if <-v.Done(); v.Err() != raftactor.ErrDeleted {
				t.Errorf("member %d: got %v, want ErrDeleted", k, v.Err())
			}
		}
	})
}
