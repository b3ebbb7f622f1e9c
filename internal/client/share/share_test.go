package share_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/fatetest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/value/paging"
	"example.com/raftactor/internal/wire/querybatch"
	raftremote "example.com/raftactor/remote"
)

type text = raftactor.Value[string, int, int]

func resize(s *string, length int) (int, error) {
	*s = strings.Repeat("x", length)
	return length, nil
}

var (
	plus = raftactor.NewQuery("plus", func(s *string, n int) (int, error) {
		return len(*s) + n, nil
	})
	secret = raftactor.NewQuery("secret", func(*string, int) (int, error) { return 0, nil })
	slow   = raftactor.NewQuery("slow", func(_ *string, n int) (int, error) {
		time.Sleep(5 * time.Millisecond)
		return n, nil
	})
	// repeat panics for -1, and ends its goroutine for -2.
	repeat = raftactor.NewQuery("repeat", func(_ *string, n int) (string, error) {
		if n == -2 {
			runtime.Goexit()
		}
		return strings.Repeat("x", n), nil
	})
)

// callers need more than one batch.
const callers = querybatch.PartsMax + 32

// A fixture has three members, of which the first leads, and a client.
type fixture struct {
	*testing.T
	world     *simtest.World
	processes []*simtest.Process
	members   []*text
	own       *simtest.Process
	client    *text
	// Authorize counts these requests. It denies the query secret, and perhaps batches.
	batches, queries, fetches atomic.Int64
	deniesBatches             atomic.Bool
}

func simulate(t *testing.T, test func(*fixture)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		f := &fixture{T: t, world: w, processes: w.Processes(3), own: w.Process()}
		for _, p := range f.processes {
			r, err := raftremote.Start(p.System,
				raftremote.Config{Listen: p.Address, Insecure: true, Authorize: f.authorize})
			f.must(err)
			t.Cleanup(func() { _ = r.Stop(context.Background()) })
			o := raftactor.Options{
				ID: p.Options.ID, Founders: p.Options.Founders, Dir: p.Options.Dir, Remote: r,
			}
			f.members = append(f.members, f.closing(raftactor.Open(p.System, "g", o, resize)))
		}
		f.resize(0)
		f.must(f.members[0].TransferLeadership(t.Context(), 1))
		f.client = f.closing(raftactor.Connect(f.own.System, "g", f.processes[0].Address,
			raftactor.Options{Insecure: true}, resize))
		f.own.SetLink(simtest.Link{Delay: 2 * time.Millisecond})
		for range 2 { // the client finds all members
			f.must(f.read(t.Context(), 0))
			time.Sleep(2 * time.Second)
		}
		test(f)
	})
}

func (f *fixture) authorize(_ raftremote.Identity, r raftremote.Request) error {
	query, _ := r.Message.(*raft.Query)
	is := func(kind string) bool {
		payload, tag := query.GetPayload(), "\x00value\x00\x01"
		return bytes.HasPrefix(payload, []byte(tag+kind)) ||
			bytes.HasPrefix(payload, []byte(tag+"l"+tag+kind)) // a local read
	}
	switch {
	case is("b"), is("lb"):
		f.batches.Add(1)
	case is("q"):
		f.queries.Add(1)
	case is("s"):
		f.fetches.Add(1)
	}
	if is("qsecret") || (is("b") || is("lb")) && f.deniesBatches.Load() {
		return errors.New("not allowed")
	}
	return nil
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) closing(v *text, err error) *text {
	f.Helper()
	f.must(err)
	f.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

func (f *fixture) resize(length int) {
	_, err := f.members[0].Propose(f.Context(), length)
	f.must(err)
}

func (f *fixture) read(ctx context.Context, _ int) error {
	return f.client.Read(ctx, func(*string) {})
}

func (f *fixture) query(ctx context.Context, n int) error {
	got, err := plus.Get(ctx, f.client, n)
	if err == nil && got != n {
		return fmt.Errorf("got %d, want %d", got, n)
	}
	return err
}

func (f *fixture) readOrQuery(ctx context.Context, n int) error {
	if n%2 == 0 {
		return f.read(ctx, n)
	}
	return f.query(ctx, n)
}

// crowd makes concurrent calls, which begin in the order of their numbers.
func (f *fixture) crowd(call func(ctx context.Context, n int) error) {
	var calls sync.WaitGroup
	for n := range callers {
		calls.Go(func() {
			time.Sleep(time.Duration(n) * time.Microsecond)
			if err := call(f.Context(), n); err != nil {
				f.Errorf("caller %d: %v", n, err)
			}
		})
	}
	calls.Wait()
}

// matchAll returns nil if err matches all targets.
func matchAll(err error, targets ...error) error {
	for _, want := range targets {
		if !errors.Is(err, want) {
			return fmt.Errorf("got %v, want %v", err, want)
		}
	}
	return nil
}

func TestReadersShareAFetchAndKeepTheirOwnCopies(t *testing.T) {
	simulate(t, func(f *fixture) {
		for _, length := range []int{3, 70_000, 5, 7} { // the second state needs pages
			f.resize(length)
			f.fetches.Store(0)
			f.crowd(func(ctx context.Context, _ int) error {
				return f.client.Read(ctx, func(s *string) {
					if len(*s) != length {
						f.Errorf("got %d bytes, want %d", len(*s), length)
					}
					*s = ""
				})
			})
		}
		if got := f.fetches.Load(); got > 6 {
			f.Errorf("got %d fetches, want four single ones and two shared ones", got)
		}
	})
}

func TestSharingAddsNoWaitToAFault(t *testing.T) {
	for name, fault := range map[string]func(*fixture){
		"kill":     func(f *fixture) { f.processes[0].Kill() },
		"silence":  func(f *fixture) { f.processes[0].Silence() },
		"distance": func(f *fixture) { f.own.SetLink(simtest.Link{Delay: 40 * time.Millisecond}) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(f *fixture) {
				fault(f)
				var ends [callers]time.Time
				f.crowd(func(ctx context.Context, n int) error {
					defer func() { ends[n] = time.Now() }()
					return f.readOrQuery(ctx, n)
				})
				limit := 2 * time.Millisecond
				if name != "distance" {
					limit = 250 * time.Millisecond // the longest pause before a retry
				}
				if late := time.Since(ends[0]); late > limit {
					f.Errorf("the last call ends %v after a single one, want at most %v", late, limit)
				}
			})
		})
	}
}

func TestEachQueryHasItsOwnOutcome(t *testing.T) {
	for name, lengths := range map[string][]int{
		"panic": {1, -1, 2}, "Goexit": {1, -2, 2}, "large": {0, 1990, 3000, 70_000},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(f *fixture) {
				_, err := repeat.Get(f.Context(), f.client, 0) // the last answer is small
				f.must(err)
				f.crowd(func(ctx context.Context, n int) error {
					want := lengths[n%len(lengths)]
					got, err := repeat.Get(ctx, f.client, want)
					if want < 0 {
						return matchAll(err, raft.ErrQueryFailed)
					}
					if len(got) != want {
						f.Errorf("got %d bytes, want %d", len(got), want)
					}
					return err
				})
			})
		})
	}
}

func TestSlowQueriesDoNotWaitForTheirWholeBatch(t *testing.T) {
	simulate(t, func(f *fixture) {
		start := time.Now()
		f.crowd(func(ctx context.Context, n int) error {
			got, err := slow.Get(ctx, f.client, n)
			if took := time.Since(start); got != n || n < 10 && took > 200*time.Millisecond {
				f.Errorf("got %d after %v, want %d, and the first ten within 200ms", got, took, n)
			}
			return err
		})
	})
}

func TestACallerThatGivesUpEndsNoOtherCall(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.crowd(func(ctx context.Context, n int) error {
			if n%7 == 6 {
				return f.readOrQuery(ctx, n)
			}
			ctx, cancel := context.WithTimeout(ctx, time.Duration(1+n%7)*300*time.Microsecond)
			defer cancel()
			return matchAll(f.readOrQuery(ctx, n), context.DeadlineExceeded, raft.ErrNotApplied)
		})
	})
}

func TestWithoutAMajorityEachCallEndsInTimeWithItsCause(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.processes[0].Kill()
		f.processes[1].Kill()
		f.crowd(func(ctx context.Context, n int) error {
			deadline := time.Now().Add(time.Duration(2+n%3) * time.Second)
			ctx, cancel := context.WithDeadline(ctx, deadline)
			defer cancel()
			err := f.readOrQuery(ctx, n)
			if _, hasCause := errors.AsType[*raft.RejectedError](err); !hasCause ||
				time.Since(deadline) != 0 {
				f.Errorf("got %v, %v late, want the last rejection in time", err, time.Since(deadline))
			}
			return matchAll(err, context.DeadlineExceeded, raft.ErrNotApplied)
		})
		time.AfterFunc(time.Second, func() { _ = f.client.Close(f.Context()) })
		f.crowd(func(ctx context.Context, n int) error {
			return matchAll(f.readOrQuery(ctx, n), raft.ErrClosed, raft.ErrNotApplied)
		})
	})
}

func TestAuthorizeSeesEachQuery(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.crowd(f.query)
		if queries, batches := f.queries.Load(), f.batches.Load(); queries != callers || batches != 3 {
			f.Errorf("got %d queries and %d batches, want %d and 3", queries, batches, callers)
		}
		f.crowd(func(ctx context.Context, n int) error {
			if n%2 == 0 {
				return f.query(ctx, n)
			}
			_, err := secret.Get(ctx, f.client, n)
			return matchAll(err, raft.ErrDenied)
		})
	})
}

func TestARejectedBatchPausesBatches(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.deniesBatches.Store(true)
		for step, want := range []bool{true, false, true} {
			f.crowd(f.query)
			if got := f.batches.Swap(0) > 0; got != want {
				f.Errorf("batches in step %d: got %v, want %v", step, got, want)
			}
			time.Sleep(31 * time.Second)
		}
	})
}

func TestInFlightMaxCountsEachQuery(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.client = f.closing(raftactor.Connect(f.own.System, "g", f.processes[0].Address,
			raftactor.Options{Insecure: true, InFlightMax: 16}, resize))
		f.own.SetLink(simtest.Link{Delay: 20 * time.Millisecond})
		time.AfterFunc(30*time.Millisecond, func() { // before the first reply
			if got := f.queries.Load(); got < 16 || got >= 16+querybatch.PartsMax {
				f.Errorf("got %d queries in flight, want 16, and less than a batch more", got)
			}
		})
		f.crowd(f.query)
	})
}

// An invalidKey can be encoded, but not decoded.
type invalidKey string

func (k invalidKey) MarshalText() ([]byte, error) { return []byte(k), nil }
func (*invalidKey) UnmarshalText([]byte) error    { return errors.New("invalid key") }

var lookUp = raftactor.NewQuery("lookUp", func(*string, invalidKey) (int, error) { return 0, nil })

func TestAnInvalidArgumentIsReportedAsSuch(t *testing.T) {
	simulate(t, func(f *fixture) {
		check := func(ctx context.Context, v *text) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if _, err := lookUp.Get(ctx, v, "k"); !strings.Contains(fmt.Sprint(err), "invalid key") {
				return fmt.Errorf("got %v, want the error of the argument", err)
			}
			return nil
		}
		f.crowd(func(ctx context.Context, _ int) error { return check(ctx, f.client) })
		f.processes[0].Kill() // a single call needs no majority for this
		f.processes[1].Kill()
		f.must(check(f.Context(), f.client))
		f.must(check(f.Context(), f.members[2]))
	})
}

// A rejectingKit fails the reads of its workload.
type rejectingKit struct{ fatetest.Chooser }

func (rejectingKit) OnRequest(
	ctx context.Context, _ fatetest.Request,
) (fatetest.Fate, func(fatetest.Outcome)) {
	if persystem.CallerOf(ctx) != persystem.Workload {
		return fatetest.Untouched, nil
	}
	return fatetest.Rejected, func(fatetest.Outcome) {}
}

func TestTheKitCanFailEachConcurrentRead(t *testing.T) {
	simulate(t, func(f *fixture) {
		p := f.world.Process()
		hooks.SetKit(p.System, fatetest.Kit{Chooser: rejectingKit{}})
		p.SetLink(simtest.Link{Delay: 2 * time.Millisecond})
		f.client = f.closing(raftactor.Connect(p.System, "g", f.processes[0].Address,
			raftactor.Options{Insecure: true}, resize))
		f.must(f.read(f.Context(), 0))
		f.crowd(func(ctx context.Context, n int) error {
			if n < callers/2 {
				return f.readOrQuery(ctx, n)
			}
			ctx = persystem.WithCaller(ctx, persystem.Workload)
			return matchAll(f.readOrQuery(ctx, n), raft.ErrNotApplied)
		})
	})
}

// A countingKit lets all requests pass, and counts the reads that are about to share one.
type countingKit struct {
	fatetest.Kit
	hooks.ClientKit
	sharedReads atomic.Int64
}

func (k *countingKit) NewClient(string) hooks.ClientKit { return k }

func (*countingKit) Run(r hooks.Request) (raft.Result, error) {
	if err := r.Start(); err != nil {
		return raft.Result{}, err
	}
	return r.Await()
}

func (k *countingKit) OnSharedRead(context.Context) error {
	k.sharedReads.Add(1)
	return nil
}

func TestTheReadsOfAWorkloadShareRequestsUnderTheKit(t *testing.T) {
	simulate(t, func(f *fixture) {
		kit, p, follower := new(countingKit), f.world.Process(), f.processes[1]
		for _, p := range []*simtest.Process{p, follower} {
			hooks.SetKit(p.System, kit)
			p.SetLink(simtest.Link{Delay: 2 * time.Millisecond})
		}
		f.client = f.closing(raftactor.Connect(p.System, "g", f.processes[0].Address,
			raftactor.Options{Insecure: true}, resize))
		f.must(f.read(f.Context(), 0))
		local := raft.NewClient(follower.System, f.members[1].PID())
		defer local.Close()
		for name, call := range map[string]func(context.Context, int) error{
			"Read": f.read, "Get": f.query,
			"Client.Query": func(ctx context.Context, _ int) error {
				_, err := local.Query(ctx, []byte(paging.Tag+"qplus\x001"))
				return err
			},
		} {
			f.crowd(func(ctx context.Context, n int) error {
				return call(persystem.WithCaller(ctx, persystem.Workload), n)
			})
			if got := kit.sharedReads.Swap(0); got < callers/2 {
				t.Errorf("%s: got %d shared calls of %d, want most", name, got, callers)
			}
		}
	})
}
