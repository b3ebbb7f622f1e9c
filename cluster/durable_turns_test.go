package raftcluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
)

var onePartition = Options{Durable: durableOptions.Durable, Partitions: 1}

// simulateOnePartition first lets the leaders spread. Even a single partition can move, because the
// balancer also counts the leader of the cluster's own group.
func simulateOnePartition(t *testing.T, test func(*estate)) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		time.Sleep(spreadTime)
		test(e)
	})
}

// onText has accounts run a function in place of the messages with a text.
func (e *estate) onText(text string, handle func(actor.Context)) {
	former := e.account.first.Load()
	e.account.set(func(ctx actor.Context) bool {
		if m, _ := ctx.Message().(*wrapperspb.StringValue); m != nil && m.Value == text {
			if handle(ctx); ctx.Sender() != nil {
				ctx.Respond(wrapperspb.String("{}"))
			}
			return false
		}
		return former == nil || (*former)(ctx)
	})
}

func (e *estate) expectCharges(want ...string) {
	e.Helper()
	if got := e.account.charged(); !slices.Equal(got, want) {
		e.Errorf("got the charges %q, want %q", got, want)
	}
}

func TestWhatATurnArrangesWaitsForItsCommit(t *testing.T) {
	for name, c := range map[string]struct{ before, script string }{
		"a message":           {script: "tell bob charge lost"},
		"a message to itself": {script: "tell ann charge lost"},
		"a reminder":          {script: "after 0s r charge lost"},
		"an earlier reminder": { // the call comes between the reminders
			before: "after 0s a sleep 100ms; after 0s b charge-last; after 0s c charge-last",
			script: "note lost",
		},
		"a message to its PID": {before: "send later", script: "note lost"},
	} {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				e.onText("send later", func(ctx actor.Context) {
					root, self := ctx.ActorSystem().Root, ctx.Self()
					time.AfterFunc(100*time.Millisecond, func() {
						root.Send(self, wrapperspb.String("charge-last"))
					})
				})
				leader := e.leaderOf("ann")
				e.call("ann", "note kept")
				e.call("ann", c.before)
				time.Sleep(10 * time.Millisecond)
				leader.Silence()
				_, _ = leader.node.call("ann", c.script, cluster.WithTimeout(300*time.Millisecond))
				time.Sleep(5 * time.Second)
				if got := e.account.charged(); slices.Contains(got, "lost") {
					e.Errorf("got the charges %q", got)
				}
			})
		})
	}
}

func TestGrainsThatWaitForAServiceDelayNoOther(t *testing.T) {
	simulateWith(t, 1, onePartition, func(e *estate) {
		var script strings.Builder
		for k := range 500 {
			fmt.Fprintf(&script, "tell slow%d sleep 5s;", k)
		}
		e.call("ann", script.String()+"tell bob add 1")
		time.Sleep(time.Second)
		e.expectAccount("bob", 1)
		time.Sleep(5 * time.Second)
		if waiting := e.partitions()[0].Waiting; waiting != 0 {
			e.Errorf("%d messages still wait", waiting)
		}
	})
}

func TestAPlannedHandoverLetsARunningTurnCommit(t *testing.T) {
	const work = "charge mail, sleep 3s, add 1"
	handovers := map[string]func(*estate, *machine){
		"a stop": func(e *estate, leader *machine) { e.stop(leader) },
		"a stop of all": func(e *estate, _ *machine) {
			e.stop(e.machines...)
			e.start(e.machines...)
		},
		"a move": func(e *estate, leader *machine) { e.stop(leader) },
		"a transfer": func(e *estate, leader *machine) {
			e.transferPartition(leader, e.besides(leader))
		},
	}
	for name, handOver := range handovers {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				if name == "a move" {
					e.growTo(4)
					time.Sleep(spreadTime)
				}
				leader := e.leaderOf("ann")
				e.call("ann", "after 0s r "+work)
				time.Sleep(100 * time.Millisecond)
				handOver(e, leader)
				e.awaitAccount("ann", 1)
				e.expectCharges("mail")
			})
		})
	}
}

// Each restart moves leaders twice: away at the stop, and back through the balancer.
// A new leader may be asked for its leadership before it has started its grains.
func TestHandoversInQuickSuccessionRepeatNoTurn(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		const syncTime, handovers = 4 * time.Millisecond, 12
		for _, m := range e.machines {
			m.Disk.SetSyncTime(syncTime)
		}
		var want []string
		for k := range handovers {
			first, text := e.leaderOf("ann"), fmt.Sprint("mail-", k)
			second := e.besides(first)
			want = append(want, text)
			e.call("ann", "after 0s a sleep 100ms; after 50ms b charge "+text+", sleep 100ms")
			e.transferPartition(first, second)
			time.Sleep(time.Duration(k) * syncTime / 2)
			e.transferPartition(second, first)
			time.Sleep(time.Second)
		}
		e.expectCharges(want...)
	})
}

// transferPartition moves the leadership of the only partition.
func (e *estate) transferPartition(from, to *machine) {
	member := raft.Name("test.durable.0-of-1", raft.ID(from.options.Raft.ID))
	client := raft.NewClient(from.System, from.System.NewLocalPID(member))
	defer client.Close()
	if err := client.TransferLeadership(e.Context(), raft.ID(to.options.Raft.ID)); err != nil {
		e.Error(err)
	}
}

func TestARollingRestartRepeatsNoTurn(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.onText("nested", func(ctx actor.Context) {
			identity := cluster.GetClusterIdentity(ctx).Identity
			time.Sleep(100 * time.Millisecond)
			_, err := cluster.GetCluster(ctx.ActorSystem()).Request(identity+"'s", "account",
				wrapperspb.String("add 1"))
			e.account.charge(fmt.Sprint("nested ", err))
		})
		client, stop := e.client(), make(chan struct{})
		var callers sync.WaitGroup
		var calls atomic.Int64
		for k := range 12 {
			script := []string{"charge call; add 1; sleep 700ms", "nested"}[k%2]
			callers.Go(func() {
				for !isClosed(stop) {
					if _, err := client.call(fmt.Sprint(k), script); err != nil {
						e.Error(err)
					}
					calls.Add(1)
				}
			})
		}
		for _, m := range e.machines {
			e.stop(m)
			e.start(m)
			e.awaitReady(m)
			time.Sleep(spreadTime)
		}
		close(stop)
		callers.Wait()
		charges := e.account.charged()
		if kinds := slices.Compact(slices.Sorted(slices.Values(charges))); len(kinds) != 2 ||
			len(charges) != int(calls.Load()) {
			e.Errorf("got %d charges %q for %d calls", len(charges), kinds, calls.Load())
		}
	})
}

func TestAStopUnderLoadRepeatsNoCall(t *testing.T) {
	for name, script := range map[string]string{
		"slow calls": "charge call; add 1; sleep 8s", "calls from goroutines": "fan out",
	} {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				e.onText("fan out", func(ctx actor.Context) {
					e.account.charge("call")
					time.Sleep(200 * time.Millisecond)
					var inner sync.WaitGroup
					inner.Go(func() {
						c := cluster.GetCluster(ctx.ActorSystem())
						_, err := c.Request("inner", "account", wrapperspb.String("add 1"))
						if err != nil {
							e.Error(err)
						}
					})
					inner.Wait()
				})
				const calls = 40
				leader := e.leaderOf("ann")
				caller := e.besides(leader).node
				var all sync.WaitGroup
				for k := range calls {
					all.Go(func() {
						if _, err := caller.call(fmt.Sprint(k), script); err != nil {
							e.Error(err)
						}
					})
					if time.Sleep(70 * time.Millisecond); k == 10 {
						all.Go(leader.node.shutdown)
					}
				}
				if all.Wait(); len(e.account.charged()) != calls {
					e.Errorf("got %d charges for %d calls", len(e.account.charged()), calls)
				}
			})
		})
	}
}

func TestAGrainThatHangsDelaysAStopOnlyForDrainTimeout(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		leader := e.leaderOf("ann")
		other := e.besides(leader).node
		e.call("ann", "after 0s r sleep 25s")
		time.Sleep(100 * time.Millisecond)
		leader.node.isKilled = true // its grain does not stop in time
		var stopping sync.WaitGroup
		defer stopping.Wait()
		stopping.Go(leader.node.shutdown)
		for range 30 {
			if _, err := other.call("bob", "add 1", cluster.WithTimeout(time.Second)); err != nil {
				e.Fatal(err)
			}
			time.Sleep(400 * time.Millisecond)
		}
		if got := other.provider.Status(e.Context()).Partitions[0].Leader; got == leader.Address {
			e.Errorf("%s still leads", got)
		}
		time.Sleep(time.Minute)
	})
}

func TestAFailedTransferHoldsUpNoGrain(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		leader := e.leaderOf("ann")
		member := raft.Name("test.durable.0-of-1", raft.ID(leader.options.Raft.ID))
		client := raft.NewClient(leader.System, leader.System.NewLocalPID(member))
		defer client.Close()
		// The crash wakes the balancer, which leaves a leader alone only if it was placed.
		err := client.TransferLeadership(e.Context(), raft.ID(leader.options.Raft.ID))
		if err != nil {
			e.Fatal(err)
		}
		absent := e.besides(leader)
		e.crash(absent)
		time.Sleep(2 * time.Second)
		e.call("ann", "after 0s r sleep 1s; tell bob sleep 500ms; tell bob add 1")
		began := time.Now()
		if err := client.TransferLeadership(e.Context(), 9); err == nil || time.Since(began) > 0 {
			e.Errorf("got %v after %v for a member that does not exist", err, time.Since(began))
		}
		time.Sleep(100 * time.Millisecond)
		if client.TransferLeadership(e.Context(), raft.ID(absent.options.Raft.ID)) == nil {
			e.Error("a member that is down has become the leader")
		}
		time.Sleep(100 * time.Millisecond)
		e.expectAccount("bob", 1)
	})
}
