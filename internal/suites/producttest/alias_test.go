package producttest

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
)

// alias is the address of a tunnel or a load balancer. No member advertises it.
const alias = "127.0.0.1:7001"

type dialFunc = func(ctx context.Context, address string) (net.Conn, error)

// A gateway carries the connections of a client's process. It is safe for concurrent use.
type gateway struct {
	dial dialFunc
	// beyond dials any address other than the alias. Set it before the first dial.
	beyond dialFunc

	mu sync.Mutex
	// Guarded by mu. A connection to the alias leads to the first of the targets that accepts it.
	targets    []*simtest.Process
	conns      []net.Conn
	otherDials int
}

func newGateway(client *simtest.Process, targets ...*simtest.Process) *gateway {
	edges := persystem.EdgesOf(client.System)
	g := &gateway{dial: edges.Dial, beyond: edges.Dial, targets: targets}
	edges.Dial = g.connect
	return g
}

func (g *gateway) connect(ctx context.Context, address string) (conn net.Conn, err error) {
	g.mu.Lock()
	targets := g.targets
	if address != alias {
		g.otherDials++
	}
	g.mu.Unlock()
	if address != alias {
		return g.beyond(ctx, address)
	}
	err = syscall.ECONNREFUSED
	for _, p := range targets {
		if conn, err = g.dial(ctx, p.Address); err == nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.conns = append(g.conns, conn)
			break
		}
	}
	return conn, err
}

// restart closes the connections to the alias, and changes its targets.
func (g *gateway) restart(targets ...*simtest.Process) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, conn := range g.conns {
		_ = conn.Close()
	}
	g.targets, g.conns = targets, nil
}

func (g *gateway) otherDialCount() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.otherDials
}

// newAliasedGroup returns a group whose client knows only the alias, which leads to the first
// process.
func newAliasedGroup(t *testing.T, w *simtest.World) (*movingGroup, *gateway) {
	g := &movingGroup{t: t, world: w, processes: w.Processes(3), outside: w.Process()}
	g.members = openSum(t, g.processes...)
	add(t, g.members[0], 0)
	gate := newGateway(g.outside, g.processes[0])
	g.client = closing(t)(raftactor.Connect(g.outside.System, "sum", alias,
		raftactor.Options{Insecure: true}, addUp))
	return g, gate
}

// lead makes a member the leader.
func (g *movingGroup) lead(k int) {
	must(g.t, g.members[k].TransferLeadership(patient(g.t), statusOf(g.t, g.members[k]).Id))
}

func TestAClientFailsOverFromAnAlias(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, fail := range map[string]func(*movingGroup, *gateway){
		"its member stops":          func(g *movingGroup, _ *gateway) { g.stop(0) },
		"its member is killed":      func(g *movingGroup, _ *gateway) { g.processes[0].Kill() },
		"the tunnel ends":           func(_ *movingGroup, gate *gateway) { gate.restart() },
		"all hosts are replaced":    func(g *movingGroup, _ *gateway) { g.replace(0, 1, 2) },
		"its host is replaced last": func(g *movingGroup, _ *gateway) { g.replace(2, 1, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g, gate := newAliasedGroup(t, w)
				g.expectServed("Propose")
				time.Sleep(100 * time.Millisecond)
				fail(g, gate)
				time.Sleep(1500 * time.Millisecond)
				g.expectServed(slices.Sorted(maps.Keys(clientCalls))...)
			})
		})
	}
}

func TestAClientLeavesAnAliasWhoseMemberIsCutOffOrSilent(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, fail := range map[string]func([]*simtest.Process){
		"cut off": func(p []*simtest.Process) { p[0].Cut(p[1:]...) },
		"silent":  func(p []*simtest.Process) { p[0].Silence() },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g, _ := newAliasedGroup(t, w)
				g.lead(0)
				add(t, g.client, 0)
				subscriber := newProbe(g.outside.System)
				subscriber.do(func(ctx actor.Context) { g.client.Subscribe(ctx) })
				time.Sleep(time.Second)
				fail(g.processes)
				g.expectServed("Propose", "Read", "Watch", "Query.Watch")
				subscriber.expectTotals(t, 1)
			})
		})
	}
}

func TestAClientStaysWithAnAliasThatWorks(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g, _ := newAliasedGroup(t, w)
		byID := raft.NewClient(g.outside.System, actor.NewPID(alias, raft.Name("sum", 1)))
		defer byID.Close()
		propose := func(within time.Duration) {
			t.Helper()
			_, err := g.client.Propose(timeout(t, within), 1)
			must(t, err)
			_, err = byID.Propose(timeout(t, within), []byte("1"))
			must(t, err)
		}
		for _, leader := range []int{1, 2} {
			g.lead(leader)
			propose(askTimeout)
			time.Sleep(time.Second)
		}
		if got := len(byID.Members()); got != 4 {
			t.Errorf("got %d members, want the alias and three voters", got)
		}
		g.outside.Cut(g.processes[1:]...)
		propose(50 * time.Millisecond)
	})
}

// The advertised addresses lead nowhere, or to another cluster.
func TestAClientThatReachesOnlyAnAliasIsNotDisturbed(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type setUp func(*movingGroup, *gateway) (check func())
	failWith := func(wait func(context.Context) error) setUp {
		return func(_ *movingGroup, gate *gateway) func() {
			gate.beyond = func(ctx context.Context, _ string) (net.Conn, error) {
				return nil, wait(ctx)
			}
			return func() {}
		}
	}
	for name, setUp := range map[string]setUp{
		"refused": failWith(func(context.Context) error { return syscall.ECONNREFUSED }),
		"dropped": failWith(func(ctx context.Context) error {
			<-ctx.Done()
			return os.ErrDeadlineExceeded
		}),
		"another group of the name": leadToStrangers,
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g, gate := newAliasedGroup(t, w)
				defer setUp(g, gate)()
				warnings, total := countWarnings(w, ""), 0
				subscriber := newProbe(g.outside.System)
				subscriber.do(func(ctx actor.Context) { g.client.Subscribe(ctx) })
				time.Sleep(time.Second)
				for second := range 120 {
					if second == 60 { // the alias then leads to a different member
						gate.restart(g.processes[1])
					}
					total++
					if got := add(t, g.client, 1); got != total {
						t.Fatalf("got the total %d, want %d", got, total)
					}
					subscriber.expectTotals(t, total)
					time.Sleep(time.Second)
				}
				g.expectServed("Read", "Watch", "Query.GetLocal", "Backup", "Snapshot")
				// Each of the two connections to the alias starts a series of doubling pauses.
				if got, most := gate.otherDialCount(), 3*2*7; got > most || warnings.Load() > 0 {
					t.Errorf("got %d dials and %d warnings, want at most %d and none", got,
						warnings.Load(), most)
				}
			})
		})
	}
}

// leadToStrangers makes the advertised addresses lead to a different group of the same name.
func leadToStrangers(g *movingGroup, gate *gateway) (check func()) {
	strangers, addresses := g.world.Processes(3), map[string]string{}
	for k, p := range g.processes {
		addresses[p.Address] = strangers[k].Address
	}
	stranger := openSum(g.t, strangers...)[0]
	add(g.t, stranger, 1000)
	gate.beyond = func(ctx context.Context, address string) (net.Conn, error) {
		return gate.dial(ctx, addresses[address])
	}
	return func() {
		if got := add(g.t, stranger, 0); got != 1000 {
			g.t.Errorf("the other group has the total %d, want 1000", got)
		}
	}
}

func TestAClientDoesNotFailOverToAnotherGroupOfTheName(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g, gate := newAliasedGroup(t, w)
		defer leadToStrangers(g, gate)()
		add(t, g.client, 1)
		time.Sleep(time.Second)
		gate.restart()
		for _, name := range []string{"Propose", "Read", "Watch", "Health", "Backup"} {
			if err := clientCalls[name](timeout(t, 3*time.Second), g); err == nil {
				t.Errorf("%s has succeeded without the tunnel", name)
			}
		}
		gate.restart(g.processes[2])
		if got := add(t, g.client, 1); got != 2 {
			t.Errorf("got the total %d, want 2", got)
		}
	})
}

func TestAClientBehindABalancerOutlastsARollingRestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g, gate := newAliasedGroup(t, w)
		gate.beyond = func(context.Context, string) (net.Conn, error) {
			return nil, syscall.ECONNREFUSED
		}
		gate.restart(g.processes...)
		for k := range g.processes {
			g.expectServed("Propose", "Backup")
			g.stop(k)
			g.expectServed("Propose", "Read", "Watch", "Backup", "Snapshot")
			g.restart(k)
			time.Sleep(2 * time.Second)
		}
	})
}

// The balancer leads to a different member after the stop, at each step of the backup. A snapshot
// whose request is lost has an unknown outcome.
func TestABackupBehindABalancerOutlastsTheStopOfItsMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for delay := time.Millisecond; delay < 100*time.Millisecond; delay += 10 * time.Millisecond {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			g, gate := newAliasedGroup(t, w)
			gate.restart(g.processes...)
			g.lead(1)
			g.outside.SetLink(simtest.Link{Delay: 10 * time.Millisecond})
			g.expectServed("Propose")
			var stop sync.WaitGroup
			defer stop.Wait()
			stop.Go(func() {
				time.Sleep(delay)
				g.stop(0)
			})
			err := g.client.Backup(timeout(t, 10*time.Second), io.Discard)
			if err != nil && !errors.Is(err, raft.ErrUnreachable) {
				t.Errorf("with a stop after %v: %v", delay, err)
			}
		})
	}
}
