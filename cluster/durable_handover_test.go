package raftcluster

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/scheduler"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

// simulateWorkshop runs a test with workers and accounts in one partition.
func simulateWorkshop(t *testing.T, test func(w *workshop, leader *machine)) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		w := e.newWorkshop(200 * time.Millisecond)
		defer w.close()
		kinds := []*cluster.Kind{e.account.kind(), w.kind()}
		e.deploy(release{[]string{"account", "worker"}, kinds}, e.machines...)
		time.Sleep(spreadTime)
		test(w, e.leaderOf("ann"))
	})
}

func (w *workshop) mustCall(identity, text string) workerState {
	w.Helper()
	state, err := w.running()[0].callWorker(identity, text)
	if err != nil {
		w.Fatal(err)
	}
	return state
}

// startHandover begins to stop a machine, while a reminder's turn has some time left.
func (w *workshop) startHandover(leader *machine, left time.Duration) (await func()) {
	w.call("ann", fmt.Sprint("after 0s r sleep ", left+100*time.Millisecond))
	time.Sleep(100 * time.Millisecond)
	var stopping sync.WaitGroup
	stopping.Go(leader.node.shutdown)
	w.setNode(leader, nil)
	time.Sleep(left / 4)
	return func() {
		stopping.Wait()
		w.disconnect(leader)
	}
}

func TestBusyGrainsNeitherDelayAHandoverNorRepeatATurn(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for _, job := range jobs {
		t.Run(job, func(t *testing.T) {
			simulateWorkshop(t, func(w *workshop, leader *machine) {
				w.propose(100)
				for k := range 20 {
					w.mustCall(fmt.Sprint(job, "-", k), "")
					time.Sleep(13 * time.Millisecond)
				}
				other := w.besides(leader)
				caller, slowest := other.node, time.Duration(0)
				stopCalls := w.repeatUntilStop(50*time.Millisecond, func() {
					began := time.Now()
					if _, err := caller.callWorker("clerk", ""); err != nil {
						w.Error(err)
					}
					slowest = max(slowest, time.Since(began))
				})
				began := time.Now()
				w.stop(leader)
				took := time.Since(began)
				if stopCalls(); took > 2*time.Second || slowest > 2*time.Second {
					w.Errorf("the stop has taken %v, and a call %v", took, slowest)
				}
				for k := range 20 {
					w.mustCall(fmt.Sprint(job, "-", k), "")
				}
				time.Sleep(time.Second)
				if repeated := w.repeatedMails(); len(repeated) > 0 {
					w.Errorf("the mails %q were repeated", repeated)
				}
			})
		})
	}
}

// newReporter returns a grain whose timer calls its predecessor, in rows of ten.
func newReporter() actor.Actor {
	var cancelTimer scheduler.CancelFunc
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			Keep(ctx, new(struct{}))
			const period = 500 * time.Millisecond
			timers := scheduler.NewTimerScheduler(ctx.ActorSystem().Root)
			cancelTimer = timers.SendRepeatedly(period, period, ctx.Self(), workTick{})
		case *actor.Stopping:
			cancelTimer()
		case workTick:
			time.Sleep(100 * time.Millisecond)
			if number, _ := strconv.Atoi(cluster.GetClusterIdentity(ctx).Identity); number%10 > 0 {
				c := cluster.GetCluster(ctx.ActorSystem())
				_, _ = c.Request(strconv.Itoa(number-1), "reporter", wrapperspb.String(""))
			}
		case *wrapperspb.StringValue:
			ctx.Respond(m)
		}
	})
}

func TestTimersThatCallEachOtherDoNotProlongAHandover(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWith(t, 3, onePartition, func(e *estate) {
		reporter := cluster.NewKind("reporter", actor.PropsFromProducer(newReporter))
		kinds := []*cluster.Kind{e.account.kind(), reporter}
		e.deploy(release{[]string{"account", "reporter"}, kinds}, e.machines...)
		time.Sleep(spreadTime)
		leader := e.leaderOf("ann")
		for k := range 40 {
			_, err := leader.node.Request(strconv.Itoa(k), "reporter", wrapperspb.String(""))
			if err != nil {
				e.Fatal(err)
			}
			time.Sleep(113 * time.Millisecond)
		}
		began := time.Now()
		if e.stop(leader); time.Since(began) > 3*time.Second {
			e.Errorf("the stop has taken %v", time.Since(began))
		}
	})
}

// Otherwise a call would see a state that lacks the events and the replies of children before it.
func TestEventsAndTimersRunForAsLongAsAHandoverAllowsCalls(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWorkshop(t, func(w *workshop, leader *machine) {
		w.propose(100)
		for _, identity := range []string{"timer", "loop", "event"} {
			w.mustCall(identity, "")
		}
		await := w.startHandover(leader, 4*time.Second)
		sent := func(identity string) (count int) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for mail := range w.mails {
				if strings.HasPrefix(mail, identity) {
					count++
				}
			}
			return count
		}
		for _, identity := range []string{"timer", "loop", "event"} {
			before := sent(identity)
			if time.Sleep(600 * time.Millisecond); sent(identity) == before {
				w.Errorf("the worker %q has sent no mail while calls still run", identity)
			}
		}
		await()
	})
}

func TestAHandoverAwaitsAPendingCallback(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWorkshop(t, func(w *workshop, leader *machine) {
		w.mustCall("timer", "ask")
		time.Sleep(time.Second)
		w.applyTime.Store(int64(3 * time.Second))
		w.mustCall("timer", "ask")
		w.stop(leader)
		if got := w.mustCall("timer", "").Answers; got != 2 {
			w.Errorf("%d callbacks have run, want 2", got)
		}
	})
}

func TestTheCallsDuringAHandoverKeepTheirCallbacksAndOwnMessages(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWorkshop(t, func(w *workshop, leader *machine) {
		w.applyTime.Store(int64(40 * time.Millisecond))
		caller, asked, sent := w.besides(leader).node, 0, 0
		stopCalls := w.repeatUntilStop(50*time.Millisecond, func() {
			if _, err := caller.callWorker("clerk", "ask"); err != nil {
				w.Error(err)
			}
			asked++
		})
		await := w.startHandover(leader, 2*time.Second)
		for ; sent < 5; sent++ {
			if got := w.mustCall("timer", "send").Answers; got != sent {
				w.Errorf("a call finds %d of the %d messages of earlier calls", got, sent)
			}
		}
		await()
		stopCalls()
		time.Sleep(time.Second)
		if got := w.mustCall("clerk", "").Answers; got != asked {
			w.Errorf("%d callbacks have run, want %d", got, asked)
		}
	})
}

func TestTheLastSlowCallOfAHandoverKeepsItsCallback(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWorkshop(t, func(w *workshop, leader *machine) {
		w.applyTime.Store(int64(500 * time.Millisecond))
		await := w.startHandover(leader, time.Second)
		w.mustCall("clerk", "ask late")
		if await(); w.mustCall("clerk", "").Answers != 1 {
			w.Error("the callback has not run")
		}
	})
}

func TestATurnGetsAnAnswerFromAPIDDuringAHandover(t *testing.T) {
	t.Parallel()
	simulateOnePartition(t, func(e *estate) {
		leader, bob := e.leaderOf("ann"), e.pidOf("bob")
		e.onText("ask bob", func(ctx actor.Context) {
			time.Sleep(time.Second)
			ctx.Send(bob, wrapperspb.String("note first"))
			err := ctx.RequestFuture(bob, wrapperspb.String("note second"), time.Second).Wait()
			if err != nil {
				e.Error(err)
			}
		})
		e.call("ann", "after 0s r ask bob")
		time.Sleep(100 * time.Millisecond)
		e.stop(leader)
		e.expectAccount("bob", 0, "first", "second")
	})
}

// pidOf returns the PID of the present activation of an account.
func (e *estate) pidOf(identity string) *actor.PID {
	pids := make(chan *actor.PID, 1)
	e.onText("pid", func(ctx actor.Context) { pids <- ctx.Self() })
	e.call(identity, "pid")
	return <-pids
}

func TestHeldMessagesAndEventsContinueInOrderAfterAFailedTransfer(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWorkshop(t, func(w *workshop, leader *machine) {
		member := raft.Name("test.durable.0-of-1", raft.ID(leader.options.Raft.ID))
		client := raft.NewClient(leader.System, leader.System.NewLocalPID(member))
		defer client.Close()
		// The crash wakes the balancer, which leaves a leader alone only if it was placed.
		err := client.TransferLeadership(w.Context(), raft.ID(leader.options.Raft.ID))
		if err != nil {
			w.Fatal(err)
		}
		absent := w.besides(leader)
		w.crash(absent)
		time.Sleep(2 * time.Second)
		bob := w.pidOf("bob")
		w.mustCall("event", "")
		w.mustCall("continuation", "")
		w.call("ann", "after 0s r sleep 1s")
		time.Sleep(100 * time.Millisecond)
		var notes []string
		stopSending := w.repeatUntilStop(100*time.Millisecond, func() {
			notes = append(notes, strconv.Itoa(len(notes)))
			leader.System.Root.Send(bob, wrapperspb.String("note "+notes[len(notes)-1]))
			w.propose(1)
		})
		if client.TransferLeadership(w.Context(), raft.ID(absent.options.Raft.ID)) == nil {
			w.Error("a member that is down has become the leader")
		}
		time.Sleep(time.Second)
		stopSending()
		before := w.mustCall("continuation", "").Mails
		time.Sleep(20 * time.Second)
		w.expectAccount("bob", 0, notes...)
		if got := w.mustCall("event", "").Total; got != 1+len(notes) {
			w.Errorf("the subscriber has got %d commands, want %d", got, 1+len(notes))
		}
		if w.mustCall("continuation", "").Mails == before {
			w.Error("the continuations have ended")
		}
	})
}

// The Known gaps of this package warn of this.
func TestACallbackThatEndsItsProcessIsNeverPaused(t *testing.T) {
	t.Parallel()
	simulateAlone(t, func(e *estate) {
		exits := make(chan struct{}, 1)
		e.onStartOf("bob", func(ctx actor.Context) {
			ctx.ReenterAfter(actor.NewFuture(ctx.ActorSystem(), time.Second), func(any, error) {
				exits <- struct{}{}
				time.Sleep(time.Second)
			})
		})
		for crashes := range 7 {
			if e.call("bob", ""); !isSignaledWithin(exits, 2*time.Second) {
				e.Fatalf("the callback pauses after %d crashes", crashes)
			}
			e.crash(e.machines...)
			e.start(e.machines...)
		}
		if e.awaitHealth(); len(e.blamed()) > 0 {
			e.Errorf("the status blames %q", e.blamed())
		}
	})
}
