package producttest

import (
	"context"
	"errors"
	"iter"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

type sumRecord = raftactor.Record[int, int]

// A loop lets a test take the steps of a loop over Follow.
type loop[C, R any] struct {
	t    *testing.T
	pull func() (raftactor.Record[C, R], error, bool)
	// leave is the loop's break.
	leave func()
}

func loopOver[C, R any](t *testing.T, all iter.Seq2[raftactor.Record[C, R], error]) loop[C, R] {
	pull, leave := iter.Pull2(all)
	t.Cleanup(leave)
	return loop[C, R]{t, pull, leave}
}

func (l loop[C, R]) next() raftactor.Record[C, R] {
	l.t.Helper()
	r, err, ok := l.pull()
	if err != nil || !ok {
		l.t.Fatalf("got the end %v, want a record", err)
	}
	return r
}

// end wants an error, and nothing after it.
func (l loop[C, R]) end() (raftactor.Record[C, R], error) {
	l.t.Helper()
	r, err, _ := l.pull()
	if err == nil {
		l.t.Fatalf("got %+v, want an error", r)
	}
	if later, laterErr, ok := l.pull(); ok {
		l.t.Fatalf("got %+v, %v after the error %v", later, laterErr, err)
	}
	return r, err
}

// expectEnd wants an error that matches target, without a cursor that would skip a command.
func (l loop[C, R]) expectEnd(target error) {
	l.t.Helper()
	if r, err := l.end(); !errors.Is(err, target) || r.Cursor != "" {
		l.t.Errorf("got %v with the cursor %q, want %v without one", err, r.Cursor, target)
	}
}

func presentCursor(t *testing.T, v *sumValue) string {
	t.Helper()
	_, cursor, err := latestSum.GetWithCursor(patient(t), v, false)
	must(t, err)
	return cursor
}

// loopAtTheEnd returns a loop that has begun, and has received the group's last command.
func loopAtTheEnd(ctx context.Context, t *testing.T, v *sumValue) loop[int, int] {
	t.Helper()
	l := loopOver(t, v.Follow(ctx, presentCursor(t, v)))
	if want, got := add(t, v, 1), l.next(); got.Result != want {
		t.Fatalf("got %+v, want the total %d", got, want)
	}
	return l
}

func expectNoSubscribers(t *testing.T, v *sumValue) {
	t.Helper()
	waittest.Until(t, "the subscription ends", func() bool {
		return statusOf(t, v).Subscribers == 0
	})
}

func TestFollowYieldsWhatAnActorGets(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
		cursor, start := presentCursor(t, v), time.Now()
		add(t, v, 5)
		_, refusal := v.Propose(patient(t), -1)
		add(t, v, 2)
		l, p := loopOver(t, v.Follow(patient(t), cursor)), subscribeFrom(w.System(), v, cursor)
		for _, want := range []sumApplied{
			{Command: 5, Result: 5}, {Command: -1, Err: errNegative}, {Command: 2, Result: 7},
		} {
			r, m := l.next(), nextOf[*sumApplied](t, p.got)
			command, err := r.Command()
			must(t, err)
			if command != want.Command || r.Result != want.Result || r.Index != m.Index ||
				r.Cursor != m.Cursor || r.Time.Before(start) || r.Time.After(time.Now()) {
				t.Errorf("got %+v with the command %d, want %+v", r, command, m)
			}
			for _, got := range []error{r.Err, m.Err} {
				refused, isRefused := errors.AsType[*raftactor.CommandError](got)
				if !errors.Is(got, want.Err) || isRefused != (want.Err != nil) ||
					isRefused && refused.Error() != refusal.Error() {
					t.Errorf("command %d: got the error %#v, want %v", command, got, want.Err)
				}
			}
		}
	})
}

func TestFollowEndsAtABreak(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		l := loopAtTheEnd(t.Context(), t, v)
		add(t, v, 1)
		l.leave()
		expectNoSubscribers(t, v)
	})
}

func TestFollowEndsWithItsContext(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		loopAtTheEnd(timeout(t, time.Second), t, v).expectEnd(context.DeadlineExceeded)

		ctx, cancel := context.WithCancel(t.Context())
		withBacklog := loopAtTheEnd(ctx, t, v)
		addAll(t, v, 1, 1)
		cancel()
		withBacklog.expectEnd(context.Canceled)
		loopOver(t, v.Follow(ctx, "")).expectEnd(context.Canceled)
		expectNoSubscribers(t, v)
	})
}

func TestFollowEndsWithItsValue(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		l := loopAtTheEnd(patient(t), t, v)
		last := presentCursor(t, v)
		time.AfterFunc(time.Second, func() { v.Close(t.Context()) })
		l.expectEnd(raft.ErrClosed)
		loopOver(t, v.Follow(patient(t), last)).expectEnd(raft.ErrClosed)
	})
}

func TestFollowEndsWithItsGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		var followers []*follower
		for _, v := range append(members, connectSum(t, w, p...)) {
			followers = append(followers, followRecords(t, v))
		}
		must(t, members[0].Delete(patient(t)))
		time.Sleep(3 * time.Second)
		for k, f := range followers {
			if !errors.Is(f.err(), raftactor.ErrDeleted) {
				t.Errorf("value %d: got the end %v, want ErrDeleted", k, f.err())
			}
		}
	})
}

func followRecords(t *testing.T, v *sumValue) *follower {
	return follow(t, v.Follow(t.Context(), ""), func(r sumRecord) int { return r.Result })
}

func TestFollowEndsAtARemovedMemberAndGoesOnAtItsClient(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members, client := openSum(t, p...), connectSum(t, w, p[2], p[0])
		earlier, going := followRecords(t, members[2]), followRecords(t, client)
		must(t, members[0].Remove(patient(t), 3))
		time.Sleep(time.Second) // until then, the leader may still send commands to the member
		expectToKeepUp(t, members[0], map[string]*follower{"the client": going})
		for _, f := range []*follower{earlier, followRecords(t, members[2])} {
			if !isRemoval(f.err()) {
				t.Errorf("got the end %v, want the problem REMOVED", f.err())
			}
		}
	})
}

func TestFollowEndsWithoutAGapAtAnInvalidCursor(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		valid := presentCursor(t, v)
		for _, cursor := range []string{"7", valid[1:], valid + "0", "x" + valid[1:]} {
			_, err := loopOver(t, v.Follow(patient(t), cursor)).end()
			if expectText(t, err, "invalid cursor"); errors.Is(err, raft.ErrCompacted) {
				t.Errorf("got ErrCompacted for %q", cursor)
			}
		}
	})
}

func TestAPanicInTheBodyOfFollowReachesTheCaller(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		planned := errors.New("a planned failure")
		got := func() (got any) {
			defer func() { got = recover() }()
			for _, err := range v.Follow(patient(t), "") {
				must(t, err)
				panic(planned)
			}
			return nil
		}()
		if got != planned {
			t.Errorf("got the panic %v, want %v", got, planned)
		}
		expectNoSubscribers(t, v)
		loopAtTheEnd(patient(t), t, v)
	})
}

func TestGetWithCursorNamesTheStateOfItsAnswer(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		p[2].SetLink(simtest.Link{Delay: 3 * time.Millisecond})
		values := append(openSum(t, p...), connectSum(t, w, p[0]), connectSum(t, w, p[2]))
		defer keepAdding(t, values[0])()
		for k, v := range values {
			for range 10 {
				before := add(t, values[0], 1)
				total, cursor, err := latestSum.GetWithCursor(patient(t), v, false)
				if must(t, err); total < before {
					t.Fatalf("value %d: got the stale total %d after %d", k, total, before)
				}
				expectNextTotal(t, v, cursor, total+1)
			}
		}
	})
}

// keepAdding adds 1 again and again, until stop is called.
func keepAdding(t *testing.T, v *sumValue) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
				_, _ = v.Propose(ctx, 1)
			}
		})
	}
	return func() { cancel(); writers.Wait() }
}

func expectNextTotal[S any](
	t *testing.T, v *raftactor.Value[S, int, int], cursor string, want int,
) {
	t.Helper()
	l := loopOver(t, v.Follow(patient(t), cursor))
	defer l.leave()
	if got := l.next().Result; got != want {
		t.Fatalf("got the total %d after the cursor %s, want %d", got, cursor, want)
	}
}

var refusedSum = raftactor.NewQuery("refused", func(*int, bool) (int, error) {
	return 0, errNegative
})

func TestGetWithCursorReturnsACursorWithACommandError(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, _ *simtest.World, v *sumValue) {
		add(t, v, 1)
		_, cursor, err := refusedSum.GetWithCursor(patient(t), v, false)
		if _, ok := errors.AsType[*raftactor.CommandError](err); !ok || !errors.Is(err,
			errNegative) {
			t.Fatalf("got %v, want the CommandError of the query", err)
		}
		expectNextTotal(t, v, cursor, add(t, v, 1))

		must(t, v.Close(patient(t)))
		_, cursor, err = refusedSum.GetWithCursor(patient(t), v, false)
		if !errors.Is(err, raft.ErrClosed) || cursor != "" {
			t.Errorf("got %v with the cursor %q, want ErrClosed without one", err, cursor)
		}
	})
}

// The name is ambiguous at the member, so each client runs its own query on a copy of the state.
func TestGetWithCursorWorksWithAnAmbiguousName(t *testing.T) {
	type otherTotal int
	var all []*raftactor.Query[int, bool, int]
	for _, shift := range []int{1, 100} {
		all = append(all, raftactor.NewQuery("shifted", func(total *int, _ bool) (int, error) {
			return *total + shift, nil
		}))
	}
	unique := raftactor.NewQuery("shifted", func(total *otherTotal, _ bool) (int, error) {
		return int(*total) + 1, nil
	})
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		member := openSum(t, p)[0]
		other, err := raftactor.Connect(w.System(), "sum", p.Address,
			raftactor.Options{Insecure: true},
			func(total *otherTotal, n int) (int, error) { return addUp((*int)(total), n) })
		must(t, err)
		defer other.Close(context.Background())
		p.SetLink(simtest.Link{Delay: 3 * time.Millisecond})
		defer keepAdding(t, member)()
		for _, v := range []*sumValue{member, connectSum(t, w, p)} {
			next, cursor, err := all[0].GetWithCursor(patient(t), v, false)
			must(t, err)
			expectNextTotal(t, v, cursor, next)
		}
		next, cursor, err := unique.GetWithCursor(patient(t), other, false)
		must(t, err)
		expectNextTotal(t, other, cursor, next)
	})
}
