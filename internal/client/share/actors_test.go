package share_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/fatetest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
)

// pause sleeps for its argument.
var pause = raftactor.NewQuery("pause", func(_ *string, d time.Duration) (int, error) {
	time.Sleep(d)
	return 0, nil
})

// An askFunc begins a read in an actor's turn. Its callback passes done the length of the state.
type askFunc func(ctx actor.Context, v *text, minIndex uint64, done func(int, error))

func askRead(ctx actor.Context, v *text, _ uint64, done func(int, error)) {
	v.AskRead(ctx, func(s *string, err error) { done(lengthOf(s), err) })
}

func askReadLocal(ctx actor.Context, v *text, minIndex uint64, done func(int, error)) {
	v.AskReadLocal(ctx, minIndex, func(s *string, _ uint64, err error) { done(lengthOf(s), err) })
}

func askQuery(ctx actor.Context, v *text, _ uint64, done func(int, error)) {
	plus.Ask(ctx, v, 0, done)
}

func askQueryLocal(ctx actor.Context, v *text, minIndex uint64, done func(int, error)) {
	plus.AskLocal(ctx, v, 0, minIndex, func(n int, _ uint64, err error) { done(n, err) })
}

func lengthOf(s *string) int {
	if s == nil {
		return -1
	}
	return len(*s)
}

var (
	linearizableAsks = []askFunc{askRead, askQuery}
	localAsks        = []askFunc{askReadLocal, askQueryLocal}
	allAsks          = []askFunc{askRead, askQuery, askReadLocal, askQueryLocal}
)

// An asker is an actor beside a value.
type asker struct {
	*fixture
	process *simtest.Process
	value   *text
	pid     *actor.PID
}

func (f *fixture) newAsker(p *simtest.Process, v *text) *asker {
	pid := p.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if turn, ok := ctx.Message().(func(actor.Context)); ok {
			turn(ctx)
		}
	}))
	return &asker{f, p, v, pid}
}

// forEachPlace runs a test with an actor at a follower, and with an actor at the client.
func forEachPlace(t *testing.T, test func(*asker)) {
	t.Run("member", func(t *testing.T) {
		simulate(t, func(f *fixture) {
			f.processes[1].SetLink(simtest.Link{Delay: 2 * time.Millisecond})
			test(f.newAsker(f.processes[1], f.members[1]))
		})
	})
	t.Run("client", func(t *testing.T) {
		simulate(t, func(f *fixture) {
			_, err := f.client.ReadLocal(f.Context(), 0, func(*string) {}) // the state is small
			f.must(err)
			test(f.newAsker(f.own, f.client))
		})
	})
}

// begin makes calls in one turn. wait returns when each has called done.
func (a *asker) begin(call func(ctx actor.Context, n int, done func(error))) (wait func()) {
	ended := make(chan error, callers)
	a.process.System.Root.Send(a.pid, func(ctx actor.Context) {
		for n := range callers {
			call(ctx, n, func(err error) { ended <- err })
		}
	})
	synctest.Wait()
	return func() {
		a.Helper()
		for range callers {
			select {
			case err := <-ended:
				a.must(err)
			case <-time.After(time.Hour):
				a.Fatal("a callback is missing")
			}
		}
	}
}

// expect begins reads of several kinds, which must see at least length bytes.
func (a *asker) expect(kinds []askFunc, length int) (wait func()) {
	minIndex := a.members[0].WriteIndex()
	return a.begin(func(ctx actor.Context, n int, done func(error)) {
		kinds[n%len(kinds)](ctx, a.value, minIndex, func(got int, err error) {
			if err == nil && got < length {
				err = fmt.Errorf("call %d: got %d bytes, want at least %d", n, got, length)
			}
			done(err)
		})
	})
}

func TestAnActorsReadSeesEachAcknowledgedCommand(t *testing.T) {
	forEachPlace(t, func(a *asker) {
		var waits []func()
		for length := 1; length <= 8; length++ { // earlier reads are still in flight
			a.resize(length)
			waits = append(waits, a.expect(allAsks, length))
			time.Sleep(700 * time.Microsecond)
		}
		for _, wait := range waits {
			wait()
		}
		a.resize(70_000) // the state needs pages
		a.expect(allAsks, 70_000)()
	})
}

func TestTheActorsOfAClientGetTheirOwnCopiesAndCursors(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.resize(3)
		_, want, err := plus.GetWithCursor(f.Context(), f.members[0], 0)
		f.must(err)
		f.fetches.Store(0)
		f.newAsker(f.own, f.client).begin(func(ctx actor.Context, _ int, done func(error)) {
			f.client.AskRead(ctx, func(s *string, err error) {
				if cursor, _ := f.client.Cursor(ctx); lengthOf(s) != 3 || cursor != want {
					f.Errorf("got %d bytes at %q, want 3 at %q", lengthOf(s), cursor, want)
				} else if _, err := f.members[0].Cursor(ctx); err == nil {
					f.Error("got the cursor of a value that the actor is not reading")
				} else {
					*s = ""
				}
				done(err)
			})
		})()
		if got := f.fetches.Load(); got > 6 {
			f.Errorf("got %d fetches, want at most four single ones and two shared ones", got)
		}
	})
}

// A request to a member in the client's own actor system does not confirm the group's ID.
func TestTheActorsOfAClientBesideAMemberGetItsCursor(t *testing.T) {
	simulate(t, func(f *fixture) {
		p := f.processes[1]
		p.SetLink(simtest.Link{Delay: 2 * time.Millisecond})
		f.client = f.closing(raftactor.Connect(p.System, "g", p.Address,
			raftactor.Options{Insecure: true}, resize))
		f.must(f.read(f.Context(), 0)) // the state is small
		_, want, err := plus.GetWithCursor(f.Context(), f.members[0], 0)
		f.must(err)
		f.newAsker(p, f.client).begin(func(ctx actor.Context, _ int, done func(error)) {
			f.client.AskRead(ctx, func(_ *string, err error) {
				if cursor, _ := f.client.Cursor(ctx); cursor != want {
					f.Errorf("got the cursor %q, want %q", cursor, want)
				}
				done(err)
			})
		})()
	})
}

func TestWithoutAMajorityOnlyAnActorsLocalReadsSucceed(t *testing.T) {
	forEachPlace(t, func(a *asker) {
		a.expect(localAsks, 0)()
		a.processes[0].Kill()
		a.processes[2].Kill()
		time.Sleep(10 * time.Second)
		a.expect(localAsks, 0)() // the client finds the last member
		start := time.Now()
		wait := a.begin(func(ctx actor.Context, n int, done func(error)) {
			linearizableAsks[n%2](ctx, a.value, 0, func(_ int, err error) {
				if took := time.Since(start); took != 5*time.Second {
					a.Errorf("got %v after %v, want it after the timeout of 5s", err, took)
				}
				done(matchAll(err, raft.ErrNotApplied))
			})
		})
		if a.expect(localAsks, 0)(); time.Since(start) > time.Second {
			a.Errorf("the local reads have waited for %v", time.Since(start))
		}
		wait()
	})
}

func TestTheWaitingReadsOfAnActorShareGoroutines(t *testing.T) {
	forEachPlace(t, func(a *asker) {
		before := runtime.NumGoroutine()
		var waits []func()
		for range 10 {
			waits = append(waits, a.expect(linearizableAsks, 0))
		}
		if got, reads := runtime.NumGoroutine()-before, len(waits)*callers; got > reads/2 {
			a.Errorf("got %d goroutines for %d reads, want far fewer", got, reads)
		}
		for _, wait := range waits {
			wait()
		}
	})
}

func TestAnActorsLocalReadWaitsOnlyForItsOwnIndex(t *testing.T) {
	forEachPlace(t, func(a *asker) {
		now, err := a.value.ReadLocal(a.Context(), a.members[0].WriteIndex(), func(*string) {})
		a.must(err)
		time.AfterFunc(500*time.Millisecond, func() { a.resize(3) })
		a.begin(func(ctx actor.Context, n int, done func(error)) {
			localAsks[n/2%2](ctx, a.value, now+uint64(n%2), func(got int, err error) {
				if want := 3 * (n % 2); got != want {
					a.Errorf("call %d: got %d bytes, want %d", n, got, want)
				}
				done(err)
			})
		})()
	})
}

func TestEachQueryOfAnActorHasItsOwnOutcome(t *testing.T) {
	lengths := []int{1, -1, 2, -2, 3000} // a panic and a Goexit among them
	forEachPlace(t, func(a *asker) {
		_, err := repeat.Get(a.Context(), a.value, 0) // the last answer is small
		a.must(err)
		a.begin(func(ctx actor.Context, n int, done func(error)) {
			want := lengths[n%len(lengths)]
			repeat.Ask(ctx, a.value, want, func(got string, err error) {
				text := fmt.Sprint(err)
				if want >= 0 && (len(got) != want || err != nil) ||
					want == -1 && !strings.Contains(text, "panicked") ||
					want == -2 && !strings.Contains(text, async.ErrGoexit.Error()) {
					a.Errorf("argument %d: got %d bytes and %v", want, len(got), err)
				}
				done(nil)
			})
		})()
	})
}

func TestASlowQueryAtAMemberDelaysNoOtherQueryOfItsActor(t *testing.T) {
	simulate(t, func(f *fixture) {
		start := time.Now()
		a := f.newAsker(f.processes[0], f.members[0])
		a.begin(func(ctx actor.Context, n int, done func(error)) {
			work := time.Duration(1-n%2) * 200 * time.Millisecond
			pause.Ask(ctx, a.value, work, func(_ int, err error) {
				if took := time.Since(start); took > work+50*time.Millisecond {
					f.Errorf("a query of %v has ended after %v", work, took)
				}
				done(err)
			})
		})()
	})
}

func TestAStoppedActorEndsNoReadOfADifferentActor(t *testing.T) {
	forEachPlace(t, func(a *asker) {
		stopping := a.newAsker(a.process, a.value)
		var outcomes [2]chan error
		for k, by := range []*asker{stopping, a} {
			outcomes[k] = make(chan error, callers)
			by.process.System.Root.Send(by.pid, func(ctx actor.Context) {
				for n := range callers {
					done := func(_ int, err error) { outcomes[k] <- err }
					linearizableAsks[n%2](ctx, a.value, 0, done)
				}
			})
		}
		synctest.Wait()
		a.process.System.Root.Stop(stopping.pid)
		for range callers {
			a.must(<-outcomes[1])
		}
		if time.Sleep(time.Second); len(outcomes[0]) > 0 {
			a.Errorf("got %d callbacks in a stopped actor", len(outcomes[0]))
		}
	})
}

func TestASharedRequestEndsWithItsLastActor(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.processes[1].Kill()
		f.processes[2].Kill()
		a := f.newAsker(f.own, f.client)
		a.expect(linearizableAsks, 0)
		f.own.System.Root.Stop(a.pid)
		time.Sleep(100 * time.Millisecond)
		before := f.batches.Load() + f.fetches.Load()
		time.Sleep(5 * time.Second)
		if got := f.batches.Load() + f.fetches.Load() - before; got != 0 {
			f.Errorf("got %d retries for a stopped actor, want none", got)
		}
	})
}

// An alternatingKit fails every second read of an actor.
type alternatingKit struct {
	fatetest.Chooser
	reads *atomic.Int64
}

func (k alternatingKit) OnRequest(
	ctx context.Context, _ fatetest.Request,
) (fatetest.Fate, func(fatetest.Outcome)) {
	if persystem.CallerOf(ctx) != persystem.ReadingActor || k.reads.Add(1)%2 == 0 {
		return fatetest.Untouched, nil
	}
	return fatetest.Rejected, func(fatetest.Outcome) {}
}

// A quietObserver ignores the start of a member.
type quietObserver struct{ fatetest.Observer }

func (quietObserver) OnRaftActor(hooks.RaftActor) {}

func TestTheKitChoosesTheFateOfEachReadOfAnActor(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		f, kit := &fixture{T: t}, alternatingKit{reads: new(atomic.Int64)}
		member, client := w.Processes(1)[0], w.Process()
		for _, p := range []*simtest.Process{member, client} {
			hooks.SetKit(p.System, fatetest.Kit{Observer: quietObserver{}, Chooser: kit})
		}
		own := f.closing(raftactor.Open(member.System, "g", member.Options, resize))
		f.client = f.closing(raftactor.Connect(client.System, "g", member.Address,
			raftactor.Options{Insecure: true}, resize))
		f.must(f.read(t.Context(), 0))
		for _, a := range []*asker{f.newAsker(member, own), f.newAsker(client, f.client)} {
			failures := 0
			a.begin(func(ctx actor.Context, n int, done func(error)) {
				linearizableAsks[n%2](ctx, a.value, 0, func(_ int, err error) {
					if errors.Is(err, raft.ErrNotApplied) {
						failures, err = failures+1, nil
					}
					done(err)
				})
			})()
			if got := kit.reads.Swap(0); got != callers || failures != callers/2 {
				t.Errorf("got %d fates and %d failures, want %d and half as many", got, failures,
					callers)
			}
		}
	})
}

func TestTheQueriesOfSeveralTurnsGetTheirOwnAnswersFromOneRequest(t *testing.T) {
	const turns, perTurn = 4, 10
	simulate(t, func(f *fixture) {
		a, ended := f.newAsker(f.own, f.client), make(chan error, turns*perTurn)
		for turn := range turns { // the later turns wait together for the first request
			f.own.System.Root.Send(a.pid, func(ctx actor.Context) {
				for n := turn * perTurn; n < (turn+1)*perTurn; n++ {
					plus.Ask(ctx, f.client, n, func(got int, err error) {
						if err == nil && got != n {
							err = fmt.Errorf("got %d, want %d", got, n)
						}
						ended <- err
					})
				}
			})
			synctest.Wait()
		}
		for range turns * perTurn {
			f.must(<-ended)
		}
	})
}

func TestALinearizableReadSharesNothingWithALocalOneBeforeIt(t *testing.T) {
	kinds := []askFunc{askReadLocal, askQueryLocal, askRead, askQuery}
	forEachPlace(t, func(a *asker) {
		a.expect(localAsks, 0)()
		a.processes[0].Kill()
		a.processes[2].Kill()
		time.Sleep(10 * time.Second)
		a.expect(localAsks, 0)() // the client finds the last member
		a.begin(func(ctx actor.Context, n int, done func(error)) {
			kinds[n%4](ctx, a.value, 0, func(_ int, err error) {
				if n%4 >= 2 {
					err = matchAll(err, raft.ErrNotApplied)
				}
				done(err)
			})
		})()
	})
}
