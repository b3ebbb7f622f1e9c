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

	"example.com/raftactor/internal/harness/waittest"
)

// awaitFailed waits until the only partition lists one message, with a cause.
func (e *estate) awaitFailed(cause string) (failed FailedMessage) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		all := e.partitions()
		if len(all) == 0 || len(all[0].Failed) != 1 ||
			!strings.Contains(all[0].Failed[0].Cause, cause) {
			return fmt.Errorf("got %+v, want one message that fails with %q", all, cause)
		}
		failed = all[0].Failed[0]
		return nil
	})
	return failed
}

func (e *estate) onStartOf(identity string, start func(actor.Context)) {
	e.onStart(func(ctx actor.Context) {
		if cluster.GetClusterIdentity(ctx).Identity == identity {
			start(ctx)
		}
	})
}

func TestMessagesKeepTheirOrderWhileTheirGrainCannotStart(t *testing.T) {
	for name, start := range map[string]func(actor.Context){
		"a panic": func(actor.Context) { panic("down") },
		"a stop":  func(ctx actor.Context) { ctx.Stop(ctx.Self()) },
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				e.onStartOf("bob", start)
				notes := strings.Fields("a b c d e f g")
				for _, note := range notes {
					e.call("ann", "tell bob note "+note)
					time.Sleep(3 * time.Second)
				}
				e.crash(e.machines...)
				e.start(e.machines...)
				first := e.awaitFailed("fails to start")
				if e.running()[0].hasProblem("DropMessage") {
					e.Error("the status advises to drop a sound message")
				}
				if err := e.running()[0].provider.DropMessage(e.Context(), first.ID); err != nil {
					e.Error(err)
				}
				time.Sleep(10 * time.Second)
				e.account.first.Store(nil)
				e.call("bob", "") // its start ends the pause
				time.Sleep(time.Second)
				e.expectAccount("bob", 0, notes[1:]...)
				e.awaitHealth()
			})
		})
	}
}

func TestTheStatusReportsAFailedStartUntilTheGrainStarts(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		const problem = `grain "bob" of kind "account" fails to start: panic: down`
		e.onStartOf("bob", func(actor.Context) { panic("down") })
		n := e.running()[0]
		_, _ = n.call("bob", "")
		n.awaitProblem(e.T, problem)
		e.account.first.Store(nil)
		e.call("bob", "")
		if time.Sleep(2 * time.Second); n.hasProblem(problem) {
			e.Error("the problem has outlasted its cause")
		}
	})
}

func TestAMessageThatEndsItsProcessPausesAndCanBeDropped(t *testing.T) {
	for name, plant := range map[string]func(*estate, func(actor.Context)){
		"in its turn":  func(e *estate, exit func(actor.Context)) { e.onText("work", exit) },
		"in the start": func(e *estate, exit func(actor.Context)) { e.onStartOf("bob", exit) },
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				m, exits := e.machines[0], make(chan struct{}, 1)
				plant(e, func(actor.Context) {
					time.Sleep(100 * time.Millisecond)
					exits <- struct{}{}
					time.Sleep(time.Second)
				})
				expectCrashes := func(want int, quiet time.Duration) {
					e.Helper()
					crashes := 0
					for ; crashes <= want && isSignaledWithin(exits, quiet); crashes++ {
						e.crash(m)
						e.start(m)
					}
					if crashes != want {
						e.Fatalf("got %d crashes, want %d", crashes, want)
					}
				}
				e.call("ann", "tell cy sleep 1s, note a; tell cy note b; tell bob work")
				expectCrashes(4, 15*time.Second)
				e.expectAccount("cy", 0, "a", "b")
				e.stop(m)
				e.start(m)
				expectCrashes(0, 15*time.Second)
				expectCrashes(1, 45*time.Second)
				failed := e.awaitFailed("its process has ended")
				if want := "a call or other code"; !strings.Contains(failed.Cause, want) {
					e.Errorf("got the cause %q, want %q as another one", failed.Cause, want)
				}
				if err := m.node.provider.DropMessage(e.Context(), failed.ID); err != nil {
					e.Error(err)
				}
				e.awaitHealth()
			})
		})
	}
}

// Each account has a message with a turn of some time, and that of account 7 ends its process.
func TestOnlyAMessageThatHasRunAloneIsBlamedForACrash(t *testing.T) {
	for name, c := range map[string]struct {
		accounts, partitions int
		turn                 time.Duration
	}{
		"a crowd":            {150, 1, time.Second},
		"several partitions": {40, 4, time.Second},
		"very slow turns":    {9, 1, 25 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Durable: []string{"account"}, Partitions: c.partitions}
			simulateWith(t, 1, o, func(e *estate) {
				exits := make(chan struct{}, 1)
				e.onText("exit", func(actor.Context) {
					time.Sleep(50 * time.Millisecond)
					exits <- struct{}{}
					time.Sleep(time.Second)
				})
				script := ""
				for k := range c.accounts {
					work := fmt.Sprintf("sleep %v, add 1", c.turn)
					if k == 7 {
						work = "exit"
					}
					script += fmt.Sprintf("tell %d %s;", k, work)
				}
				e.awaitHealth()
				e.call("ann", script)
				blamed := e.restartUntilBlamed(exits)
				time.Sleep(c.turn + 30*time.Second)
				if !slices.Equal(blamed, []string{"7"}) || !slices.Equal(e.blamed(), blamed) {
					e.Errorf("the status blames %q and then %q, want only 7", blamed, e.blamed())
				}
				if got := e.countGrains(); got != c.accounts-1 {
					e.Errorf("%d accounts have had their turn, want %d", got, c.accounts-1)
				}
			})
		})
	}
}

func TestOtherMessagesRunBetweenTheSuspectsOfACrash(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		const suspects, turn = 30, 5 * time.Second
		m, script := e.machines[0], ""
		for k := range suspects {
			script += fmt.Sprintf("tell %d sleep %v, add 1;", k, turn)
		}
		e.call("ann", script)
		for range 4 {
			time.Sleep(turn - time.Second)
			e.crash(m)
			e.start(m)
			e.awaitReady(m)
		}
		for k := range 6 {
			e.call("ann", "tell urgent add 1")
			time.Sleep(2*turn + time.Second)
			e.expectAccount("urgent", k+1)
		}
		if m.node.awaitProblem(e.T, "after a crash"); m.node.hasProblem("send fewer") {
			e.Error("the status advises to send fewer messages")
		}
		time.Sleep(suspects * turn)
		e.awaitHealth()
		if got := e.countGrains(); got != suspects+1 {
			e.Errorf("%d accounts have had their turn, want %d", got, suspects+1)
		}
	})
}

// restartUntilBlamed crashes and starts the only machine at each exit, until a message fails.
func (e *estate) restartUntilBlamed(exits <-chan struct{}) []string {
	e.Helper()
	crashes := 0
	for end := time.Now().Add(10 * time.Minute); len(e.blamed()) == 0; {
		if isSignaledWithin(exits, time.Second) {
			e.crash(e.machines...)
			e.start(e.machines...)
			crashes++
		}
		if crashes > 6 || time.Now().After(end) {
			e.Fatalf("no message is blamed after %d crashes", crashes)
		}
	}
	e.Log(crashes, "crashes")
	return e.blamed()
}

func (e *estate) blamed() (identities []string) {
	for _, p := range e.running()[0].provider.router.Current().Copies.Partitions {
		for _, f := range p.Host.Failures {
			identities = append(identities, f.Identity)
		}
	}
	return identities
}

func (e *estate) countGrains() (count int) {
	for _, p := range e.partitions() {
		count += int(p.Grains)
	}
	return count
}

func isSignaledWithin(signals <-chan struct{}, d time.Duration) bool {
	select {
	case <-signals:
		return true
	case <-time.After(d):
		return false
	}
}

func TestAnOverloadedGrainAnswersAtItsCapacity(t *testing.T) {
	const turn = 50 * time.Millisecond
	for name, c := range map[string]struct{ turn, interval, timeout, sync time.Duration }{
		"1.1 times":   {turn, turn * 10 / 11, 500 * time.Millisecond, 0},
		"1.5 times":   {turn, turn * 2 / 3, 2 * time.Second, 0},
		"10 times":    {turn, turn / 10, 5 * time.Second, 0},
		"long turns":  {time.Second, time.Second / 3, 2 * time.Second, 0},
		"a slow disk": {turn, turn / 2, 2 * time.Second, 200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				const phase = 10 * time.Second // the first one fills the line
				e.machines[0].Disk.SetSyncTime(c.sync)
				n := e.running()[0]
				var calls sync.WaitGroup
				var answers atomic.Int64
				for amount := range int64(2) {
					script := fmt.Sprintf("sleep %v; add %d", c.turn, amount)
					for range phase / c.interval {
						calls.Go(func() {
							_, err := n.call("ann", script, cluster.WithTimeout(c.timeout))
							if err == nil {
								answers.Add(amount)
							}
						})
						time.Sleep(c.interval)
					}
				}
				calls.Wait()
				answered, capacity := int(answers.Load()), int(phase/c.turn)
				committed := e.call("ann", "").Balance
				e.Logf("%d answers and %d commits, with room for %d", answered, committed, capacity)
				if answered < capacity*8/10 || committed > answered+1+capacity/20 {
					e.Error("want 0.8 of the capacity, and few commits without an answer")
				}
			})
		})
	}
}

func TestABurstThatFitsIntoItsTimeoutIsServed(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		n := e.running()[0]
		var calls sync.WaitGroup
		for range 98 {
			calls.Go(func() {
				_, err := n.call("ann", "sleep 50ms", cluster.WithTimeout(5*time.Second))
				if err != nil {
					e.Error(err)
				}
			})
		}
		calls.Wait()
	})
}

func TestQuickCallsThatWaitForASlowOneAreServed(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		n := e.running()[0]
		var calls sync.WaitGroup
		for range 10 {
			for _, script := range []string{"sleep 3s", "add 1", "add 1", "add 1"} {
				calls.Go(func() {
					_, err := n.call("ann", script, cluster.WithTimeout(5*time.Second))
					if err != nil {
						e.Error(err)
					}
				})
				time.Sleep(100 * time.Millisecond)
			}
			calls.Wait()
		}
	})
}
