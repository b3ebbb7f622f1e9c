package raftcluster

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/harness/simtest"
)

func TestStateMessagesAndRemindersOutlastACrashOfAll(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		if _, err := e.client().call("ann", "add 100"); err != nil {
			e.Fatal(err)
		}
		e.call("ann", "add -30; tell bob add 30; after 1m fee add -1, note fee")
		e.crash(e.machines...)
		time.Sleep(2 * time.Minute)
		e.start(e.machines...)
		e.awaitAccount("bob", 30)
		e.awaitAccount("ann", 69, "fee")
	})
}

func TestNoReplyLeavesBeforeItsCommit(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "add 1")
		for _, m := range e.machines {
			m.Disk.SetSyncTime(simtest.Forever)
		}
		caller, soon := e.machines[0].node, cluster.WithTimeout(300*time.Millisecond)
		for _, script := range []string{"add 1", ""} { // the read would show the write
			if got, err := caller.call("ann", script, soon); !errors.Is(err, ErrUnknown) ||
				!errors.Is(err, actor.ErrTimeout) {
				e.Errorf("got %v and %v, want a timeout", got, err)
			}
		}
		for _, m := range e.machines {
			m.Disk.Heal()
		}
		e.expectAccount("ann", 2)
	})
}

func TestALeaderThatIsCutOffAnswersNoRead(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "add 1")
		old := e.leaderOf("ann")
		old.Silence() // its own calls still reach it
		if got, err := old.node.call("ann", "", cluster.WithTimeout(5*time.Second)); err == nil {
			e.Errorf("got %v, want an error", got)
		}
		if _, err := e.besides(old).node.call("ann", "add 1"); err != nil {
			e.Error(err)
		}
		old.Heal()
		e.expectAccount("ann", 2)
	})
}

func TestADiscardedTurnHasNoEffectAndNamesItsCause(t *testing.T) {
	const effects = "add 1; tell bob add 1; after 1s r add 1; "
	for name, c := range map[string]struct {
		script string
		first  func(actor.Context)
		want   string
	}{
		"a panic":       {script: "panic", want: "panic: as asked"},
		"a large state": {script: "grow 600000", want: "the limit is 524288"},
		"a long name":   {script: "tell " + strings.Repeat("x", 2000), want: "identity has 2000 bytes"},
		"an unknown kind": {
			first: func(ctx actor.Context) { Tell(ctx, "acount", "bob", wrapperspb.String("")) },
			want:  `Tell: no member has the durable kind "acount"`,
		},
		"no message": {
			first: func(ctx actor.Context) { Tell(ctx, "account", "bob", nil) },
			want:  "want a protobuf message",
		},
		"a second state": {
			first: func(ctx actor.Context) { Keep(ctx, new(int)) }, want: "keeps a state already",
		},
		"a plain response": {
			first: func(ctx actor.Context) { ctx.Respond("text") }, want: "the type string",
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateDurable(t, func(e *estate) {
				e.call("ann", "add 10")
				e.account.set(func(ctx actor.Context) bool {
					if m, _ := ctx.Message().(*wrapperspb.StringValue); m.GetValue() != "" && c.first != nil {
						c.first(ctx)
					}
					return true
				})
				_, err := e.machines[0].node.call("ann", effects+c.script)
				if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), c.want) {
					e.Errorf("got %v, want %q", err, c.want)
				}
				time.Sleep(5 * time.Second)
				e.expectAccount("ann", 10)
				e.expectAccount("bob", 0)
			})
		})
	}
}

func TestAContinuationIsATurnThatCannotRespond(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			m, _ := ctx.Message().(*wrapperspb.StringValue)
			if !strings.HasPrefix(m.GetValue(), "later") {
				return true
			}
			ctx.ReenterAfter(actor.NewFuture(ctx.ActorSystem(), time.Second), func(any, error) {
				Tell(ctx, "account", "bob", wrapperspb.String("add 1"))
				ctx.Respond(wrapperspb.String("{}"))
			})
			return m.Value != "later only"
		})
		_, err := e.machines[0].node.call("ann", "later only")
		if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), "ReenterAfter") {
			e.Errorf("got %v, want an error that names ReenterAfter", err)
		}
		e.call("ann", "later")
		time.Sleep(5 * time.Second)
		e.expectAccount("bob", 1)
	})
}

func TestAStateThatTheProgramCannotLoadStays(t *testing.T) {
	for name, c := range map[string]struct {
		start func(actor.Context)
		want  string
	}{
		"a renamed field": {func(ctx actor.Context) { Keep(ctx, &struct{ Balance, Memos int }{}) }, "Notes"},
		"an unfit type":   {func(ctx actor.Context) { Keep(ctx, &struct{ C chan int }{}) }, "chan"},
		"a stop":          {func(ctx actor.Context) { ctx.Stop(ctx.Self()) }, "before its first message"},
	} {
		t.Run(name, func(t *testing.T) {
			simulateDurable(t, func(e *estate) {
				e.call("ann", "add 1; note kept; stop")
				e.account.set(func(ctx actor.Context) bool {
					_, isStart := ctx.Message().(*actor.Started)
					if isStart {
						c.start(ctx)
					}
					return !isStart
				})
				_, err := e.machines[0].node.call("ann", "add 1")
				if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), c.want) {
					e.Errorf("got %v, want %q", err, c.want)
				}
				e.account.first.Store(nil)
				e.expectAccount("ann", 1, "kept")
			})
		})
	}
}

func TestAReminderIsReplacedCanceledAndDeleted(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "after 3s a note old; after 2s b note canceled; after 1s c note c; stop")
		e.call("ann", "after 4s a note new; cancel b")
		e.call("bob", "add 5; after 1s a add 1")
		e.call("bob", "after 1s b add 1; delete")
		time.Sleep(3900 * time.Millisecond)
		e.expectAccount("ann", 0, "c")
		time.Sleep(time.Minute)
		e.expectAccount("ann", 0, "c", "new")
		e.expectAccount("bob", 0)
	})
}

func TestMessagesKeepTheirOrderThroughCrashes(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		var want []string
		receivers := []string{"ann", "bob", "cy", "dan", "eve"}
		for k := range 60 {
			want = append(want, fmt.Sprint(k))
			var script string
			for _, to := range receivers {
				script += fmt.Sprintf("tell %s note %d;", to, k)
			}
			e.call("ann", script)
			if m := e.machines[k/20]; k%20 == 10 {
				e.crash(m)
				e.start(m)
			}
		}
		for _, to := range receivers {
			e.awaitAccount(to, 0, want...)
		}
	})
}

func TestAMessageThatAlwaysFailsIsReportedAndCanBeDropped(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "tell bob add 100, panic; tell bob add 1")
		e.awaitAccount("bob", 1)
		e.crash(e.machines...)
		e.start(e.machines...)
		time.Sleep(spreadTime)
		client := e.client()
		client.awaitProblem(e.T, `grain "bob" of kind "account" fails`)
		var failed []FailedMessage
		for _, p := range client.provider.Status(e.Context()).Partitions {
			failed = append(failed, p.Failed...)
		}
		if len(failed) != 1 || failed[0].Cause != "panic: as asked" {
			e.Fatalf("got %+v, want one message with its cause", failed)
		}
		if tables := fmt.Sprint(client.provider.Tables(e.Context())); !strings.Contains(tables, failed[0].Type) {
			e.Errorf("the tables lack the message: %s", tables)
		}
		if err := client.provider.DropMessage(e.Context(), failed[0].ID); err != nil {
			e.Error(err)
		}
		for _, id := range []string{failed[0].ID, "", "9-1"} {
			if err := client.provider.DropMessage(e.Context(), id); err == nil {
				e.Errorf("%q was dropped", id)
			}
		}
		e.awaitHealth()
		e.expectAccount("bob", 1)
	})
}

func TestAMessageThatFailsHasItsEffectAfterACorrection(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			if cluster.GetClusterIdentity(ctx).Identity == "bob" {
				panic("a bug")
			}
			return true
		})
		e.call("ann", "tell bob add 1; tell bob add 2")
		e.machines[0].node.awaitProblem(e.T, "a bug")
		e.account.first.Store(nil)
		e.awaitAccount("bob", 3)
		e.awaitHealth()
	})
}

func TestAGrainThatHangsHoldsUpNoOther(t *testing.T) {
	simulateWith(t, 1, Options{Durable: durableOptions.Durable, Partitions: 1}, func(e *estate) {
		e.call("ann", "tell slow sleep 30s;"+strings.Repeat("tell slow add 1;", 1500)+"tell bob add 1")
		time.Sleep(time.Second)
		e.expectAccount("bob", 1)
		e.machines[0].node.awaitProblem(e.T, `grain "slow" of kind "account" has been in one message`)
		e.awaitAccount("slow", 1500)
	})
}

func TestAFullOutboxFailsTheSender(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		resume := e.dropMail()
		to := e.accountAwayFrom("ann")
		script, sent := "tell "+to+" add 1, "+strings.Repeat("x", 400<<10), 0
		for ; sent < 100; sent++ {
			if _, err := e.machines[0].node.call("ann", script); err != nil {
				if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), "16 MiB") {
					e.Fatal(err)
				}
				break
			}
		}
		e.machines[0].node.awaitProblem(e.T, "so Tell fails")
		resume()
		e.awaitAccount(to, sent)
		e.awaitHealth()
	})
}

// dropMail loses the mail between processes until resume is called.
func (e *estate) dropMail() (resume func()) {
	e.meddle(func(message any, deliver func(any)) {
		if r, _ := actor.UnwrapEnvelopeMessage(message).(*wire.Request); r.GetMail() == nil {
			deliver(message)
		}
	})
	return func() { e.meddle(func(message any, deliver func(any)) { deliver(message) }) }
}

// accountAwayFrom returns an account that runs in another process than one, and stays there.
func (e *estate) accountAwayFrom(identity string) (other string) {
	for k := 0; other == "" || e.leaderOf(other) == e.leaderOf(identity); k++ {
		other = fmt.Sprint(k)
	}
	return other
}

func TestNoMessageLeavesBeforeItsCommit(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		to, leader := e.accountAwayFrom("ann"), e.leaderOf("ann")
		resume := e.dropMail()
		_, _ = leader.node.call("ann", "tell "+to+" add 1")
		time.Sleep(900 * time.Millisecond) // its mail is about to be repeated
		leader.Silence()                   // remoting still works
		_, _ = leader.node.call("ann", "tell "+to+" add 10", cluster.WithTimeout(50*time.Millisecond))
		resume()
		time.Sleep(5 * time.Second)
		leader.Heal()
		time.Sleep(5 * time.Second)
		e.expectAccount(to, 1)
	})
}

// proposeToPartitions sends a command to the tables, as raftctl does.
func (e *estate) proposeToPartitions(command string) {
	m := e.machines[0]
	for k := range e.template.Partitions {
		name := raft.Name(fmt.Sprintf("test.durable.%d-of-%d", k, e.template.Partitions), 1)
		client := raft.NewClient(m.System, m.System.NewLocalPID(name))
		if _, err := client.Propose(e.Context(), []byte(command)); err != nil {
			e.Error(err)
		}
		client.Close()
	}
}

func TestAHoldStopsMessagesAndNoCall(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		to := e.accountAwayFrom("ann")
		e.proposeToPartitions("hold 10000")
		e.call("ann", "tell "+to+" add 1")
		time.Sleep(9 * time.Second)
		e.expectAccount(to, 0)
		e.awaitAccount(to, 1)
	})
}

func TestAHostOfAnEarlierEpochAcknowledgesNothing(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.proposeToPartitions("begin")
		e.call("ann", "add 1")
		e.crash(e.machines...)
		e.start(e.machines...)
		e.expectAccount("ann", 1)
	})
}

// meddle applies to the machines that run.
func (e *estate) meddle(f func(message any, deliver func(any))) {
	for _, n := range e.running() {
		n.meddle.Store(&f)
	}
}

// The first attempt arrives after the second, and would find enough money.
func TestALateAttemptOfARefusedCallHasNoEffect(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		caller := e.besides(e.leaderOf("ann")).node
		if _, err := caller.call("ann", ""); err != nil { // it learns the time
			e.Fatal(err)
		}
		var hasDelayed atomic.Bool
		e.meddle(func(message any, deliver func(any)) {
			r, _ := actor.UnwrapEnvelopeMessage(message).(*wire.Request)
			script := string(r.GetCall().GetLetter().GetMessage().GetValue())
			if strings.Contains(script, "need") && !hasDelayed.Swap(true) {
				time.AfterFunc(3*time.Second, func() { deliver(message) })
			} else {
				deliver(message)
			}
		})
		if got, err := caller.call("ann", "need 5; add -5"); err != nil || got.Balance != 0 {
			e.Errorf("got %v and %v", got, err)
		}
		e.call("ann", "add 5")
		time.Sleep(5 * time.Second)
		e.expectAccount("ann", 5)
	})
}

func TestASlowCallRunsOnce(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "")
		began := time.Now()
		if e.call("ann", "sleep 4s"); time.Since(began) > 5*time.Second {
			e.Errorf("a read of 4 s has taken %v", time.Since(began))
		}
	})
}

func TestAWrongClockRefusesNoCallAndMovesNoReminder(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "after 1m r add 10")
		leader := e.leaderOf("ann")
		for _, wrong := range []time.Duration{time.Hour, -time.Hour, 0} {
			leader.SetClockError(wrong)
			time.Sleep(5 * time.Second)
			e.call("ann", "add 1")
		}
		e.expectAccount("ann", 3)
		time.Sleep(time.Minute)
		e.expectAccount("ann", 13)
	})
}

func TestADurableGrainGetsTheHeadersOfAFuture(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			_, isCall := ctx.Message().(*wrapperspb.StringValue)
			if isCall {
				respond(ctx, ctx.MessageHeader().ToMap())
			}
			return !isCall
		})
		n := e.machines[0].node
		future, err := n.RequestFuture("ann", "account", wrapperspb.String(""),
			cluster.WithContext(actor.NewRootContext(n.ActorSystem, nil, withTenantToo)))
		if err != nil {
			e.Fatal(err)
		}
		if got := answerOf(future.Result()); got != "map[tenant:acme]" {
			e.Errorf("got %q, want the tenant", got)
		}
		if pid := n.Get("ann", "account"); pid != nil {
			e.Errorf("got the PID %v, want none", pid)
		}
	})
}

func TestTheCallsOfABusyGrainShareCommits(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		const callers, syncTime = 200, 50 * time.Millisecond
		e.call("ann", "")
		for _, m := range e.machines {
			m.Disk.SetSyncTime(syncTime)
		}
		var all sync.WaitGroup
		began := time.Now()
		for range callers {
			all.Go(func() { _, _ = e.machines[0].node.call("ann", "add 1") })
		}
		if all.Wait(); time.Since(began) > callers*syncTime/10 {
			e.Errorf("the calls have taken %v", time.Since(began))
		}
		e.expectAccount("ann", callers)
	})
}

func TestDurableOptionsAreChecked(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "add 1")
		m := e.machines[0]
		e.stop(m)
		for want, change := range map[string]func(*Options){
			"stored in 4 partitions, and Partitions is 8": func(o *Options) { o.Partitions = 8 },
			"need Raft.Dir":          func(o *Options) { o.Raft.Dir = "" },
			`kind "cart" is missing`: func(o *Options) { o.Durable = []string{"cart"} },
		} {
			o := m.options
			change(&o)
			m.Restart()
			n := configureIn(e.T, m.System, o, cluster.WithKinds(e.account.kind()))
			n.attachSimulated(e.T)
			if err := n.provider.start(n.Cluster, true); err == nil || !strings.Contains(err.Error(), want) {
				e.Errorf("got %v, want %q", err, want)
			}
			n.stop()
		}
		e.wipe(m)
		m.options.Partitions = 8
		e.start(m)
		m.node.awaitProblem(e.T, "has 8 Partitions, and the cluster has 4")
		e.expectAccount("ann", 1)
		m.options.Partitions = 4
		e.restart(m)
		e.awaitHealth()
		e.expectAccount("ann", 1)
	})
}

func TestAProgramThatRecoversCommitsNoHalfOfATurn(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.account.set(func(ctx actor.Context) (goesOn bool) {
			goesOn = true
			defer func() { _ = recover() }()
			if m, _ := ctx.Message().(*wrapperspb.StringValue); m.GetValue() != "" {
				Tell(ctx, "unknown", "bob", m)
			}
			return goesOn
		})
		if _, err := e.machines[0].node.call("ann", "add -30"); !errors.Is(err, ErrDiscarded) {
			e.Errorf("got %v, want %v", err, ErrDiscarded)
		}
		e.expectAccount("ann", 0)
	})
}

func TestTheCallersMiddlewareCanRefuseADurableCall(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		n := e.machines[0].node
		refusing := func(answer any) cluster.GrainCallOption {
			return cluster.WithContext(actor.NewRootContext(n.ActorSystem, nil,
				func(actor.SenderFunc) actor.SenderFunc {
					return func(_ actor.SenderContext, _ *actor.PID, envelope *actor.MessageEnvelope) {
						if answer != nil {
							n.ActorSystem.Root.Send(envelope.Sender, answer)
						}
					}
				}))
		}
		if _, err := n.call("ann", "add 1", refusing(nil)); !errors.Is(err, ErrNotDelivered) {
			e.Errorf("got %v, want %v", err, ErrNotDelivered)
		}
		got, err := n.call("ann", "add 1", refusing(wrapperspb.String(`{"Balance":7}`)))
		if err != nil || got.Balance != 7 {
			e.Errorf("got %v and %v, want the middleware's answer", got, err)
		}
		e.expectAccount("ann", 0)
	})
}

func TestAGrainStopsAfterDeleteAndBeforeItsProcess(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		var stops atomic.Int64
		e.account.set(func(ctx actor.Context) bool {
			switch ctx.Message().(type) {
			case *actor.Started:
				ctx.Spawn(actor.PropsFromFunc(func(actor.Context) {})) // Stopped waits for it
			case *actor.Stopped:
				time.Sleep(5 * time.Second)
				stops.Add(1)
			}
			return true
		})
		for k := range 4 {
			var script strings.Builder
			for n := range 1000 {
				fmt.Fprintf(&script, "after 1h %d-%d add 1;", k, n)
			}
			e.call("ann", script.String())
		}
		time.Sleep(time.Minute) // for the activations of former leaders
		e.call("ann", "")
		before := stops.Load()
		e.call("ann", "delete")
		time.Sleep(6 * time.Second)
		if e.stop(e.leaderOf("ann")); stops.Load() != before+2 {
			e.Errorf("%d activations have stopped, want 2", stops.Load()-before)
		}
	})
}

func TestAGrainThatDeletesItselfInItsStartServes(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.call("ann", "add 5; stop")
		e.account.set(func(ctx actor.Context) bool {
			if _, ok := ctx.Message().(*actor.Started); ok {
				Delete(ctx)
			}
			return true
		})
		e.expectAccount("ann", 0)
	})
}

func TestAGrainThatSpawnsAChildInStoppedDelaysNoShutdown(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			if _, ok := ctx.Message().(*actor.Stopped); ok {
				ctx.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
			}
			return true
		})
		e.call("ann", "add 1")
		e.call("ann", "delete")
		time.Sleep(time.Minute)
		start := time.Now()
		e.stop(e.leaderOf("ann"))
		if took := time.Since(start); took >= defaultDrainTimeout {
			e.Errorf("the stop took %v", took)
		}
	})
}
