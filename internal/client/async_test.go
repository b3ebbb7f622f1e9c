package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/raftpb"
)

// A done context ends a proposal at every stage, with its true outcome.
func TestADoneContextEndsAProposalAtEachStage(t *testing.T) {
	for name, c := range map[string]struct {
		answer func(c *request.Request) *request.Reply
		want   error
	}{
		"while a session is opened": {func(*request.Request) *request.Reply {
			return nil
		}, raftpb.ErrNotApplied},
		"while an attempt is out": {script(nil), raftpb.ErrUnknown},
		"between two attempts": {script(rejects(raftpb.Code_OVERLOADED,
			raftpb.Outcome_NOT_APPLIED)), raftpb.ErrNotApplied},
		"between two, one in doubt": {
			script(rejects(raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)), raftpb.ErrUnknown,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t)
			f.NewStub(1, c.answer)
			client := clientOf(f, Config{}, 1)
			defer client.Close()
			ctx, cancel := context.WithCancel(context.Background())
			got := f.Proposes(ctx, client, "x")
			f.Settle()
			if cancel(); got.Ended > 0 {
				t.Fatalf("ended at once, with %v", got.Err)
			}
			f.Clock.Advance(clientTick)
			f.Settle()
			if got.Ended != 1 {
				t.Fatalf("ended %d times, a tick after its context", got.Ended)
			}
			f.End(got)
			if !errors.Is(got.Err, context.Canceled) || !errors.Is(got.Err, c.want) ||
				errors.Is(got.Err, raftpb.ErrUnknown) == errors.Is(got.Err, raftpb.ErrNotApplied) {
				t.Errorf("got %v, want context.Canceled and %v", got.Err, c.want)
			}
		})
	}
}

func TestARequestWithADoneContextIsNotSent(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, nil)
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	err := client.ProposeAsync(ctx, nil, func(machine.Result, error) { t.Error("done was called") })
	if !errors.Is(err, context.Canceled) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v", err)
	}
	if _, err := client.Query(ctx, nil); !errors.Is(err, context.Canceled) ||
		!errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v", err)
	}
	f.Pass(10)
	if len(s.Requests) > 0 {
		t.Errorf("%d calls were sent", len(s.Requests))
	}
}

func TestRequestsWaitForRoom(t *testing.T) {
	f := actortest.NewFixture(t)
	var kept []*request.Request
	s := f.NewStub(1, nil)
	s.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		kept = append(kept, c)
		return nil
	}
	client := clientOf(f, Config{InFlightMax: 3}, 1)
	defer client.Close()
	var all []*actortest.Promise
	for i := range 3 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
	}
	f.Settle()
	never := func(machine.Result, error) { t.Error("done was called") }
	if err := client.TryProposeAsync(context.Background(), nil, never); !errors.Is(err,
		raftpb.ErrOverloaded) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v, want ErrOverloaded", err)
	}

	// One who waits gives up, and one gets the room of a proposal that is answered.
	ctx, cancel := context.WithCancel(context.Background())
	gaveUp, entered := make(chan error, 1), make(chan error, 1)
	haveQueuedUp := func(n int) bool {
		client.mu.Lock()
		defer client.mu.Unlock()
		return client.commands.inState[waiting] == n
	}
	go func() { gaveUp <- client.ProposeAsync(ctx, []byte("gave up"), never) }()
	actortest.Await(t, "a waiter", func() bool { return haveQueuedUp(1) })
	last := &actortest.Promise{}
	go func() {
		entered <- client.ProposeAsync(context.Background(), []byte("waited"),
			func(r machine.Result, err error) {
				last.Ended++
				last.Result, last.Err = r, err
			})
	}()
	actortest.Await(t, "two waiters", func() bool { return haveQueuedUp(2) })
	cancel()
	if err := <-gaveUp; !errors.Is(err, context.Canceled) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v", err)
	}
	kept[0].Answer(f.System, *actortest.Applied)
	f.Settle()
	if err := <-entered; err != nil {
		t.Fatal(err)
	}
	f.Settle()
	if got := places(s.Proposals()); !slices.Equal(got, []string{"1/1", "1/2", "1/3", "1/4"}) {
		t.Errorf("proposed at %v", got)
	}
	for _, c := range kept {
		c.Answer(f.System, *actortest.Applied)
	}
	for _, a := range append(all, last) {
		if f.End(a); a.Err != nil {
			t.Error(a.Err)
		}
	}
}

// The sequences in flight of a session must not be too far apart.
func TestOneSlowProposalDelaysOthersAfterManySequences(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f := actortest.NewFixture(t)
	f.Scheduler.Trace = nil
	var slow *request.Request
	s := f.NewStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		if slow == nil {
			slow = c
			return nil
		}
		return actortest.Applied
	})
	client := clientOf(f, Config{InFlightMax: 100}, 1)
	defer client.Close()
	first := f.Proposes(context.Background(), client, "slow")
	f.Settle()
	refused := 0
	for range session.SequencesMax + 100 {
		switch err := client.TryProposeAsync(context.Background(), nil, nil); {
		case errors.Is(err, raftpb.ErrOverloaded):
			refused++
		case err != nil:
			t.Fatal(err)
		}
		f.Run()
	}
	if ended := len(s.Proposals()) - 1; ended != session.SequencesMax-1 || refused != 101 {
		t.Errorf("%d proposals ended, and %d were refused", ended, refused)
	}
	slow.Answer(f.System, *actortest.Applied)
	f.End(first)
	if got := f.End(f.Proposes(context.Background(), client, "next")); got.Err != nil {
		t.Error(got.Err)
	}
}

// A callback has room for another proposal, and a panic in it affects no other.
func TestCallbacksProposeAndPanic(t *testing.T) {
	f := actortest.NewFixture(t)
	var logged strings.Builder
	var logging sync.Mutex
	f.NewStub(1, nil)
	logger := hclog.New(&hclog.LoggerOptions{Output: &logged, Mutex: &logging})
	client := clientOf(f, Config{InFlightMax: 1, Logger: logger}, 1)
	defer client.Close()
	left, ended := 10, make(chan struct{})
	var next func(machine.Result, error)
	next = func(_ machine.Result, err error) {
		if err != nil {
			t.Error(err)
		}
		if left--; left == 0 {
			close(ended)
			return
		}
		if err := client.TryProposeAsync(context.Background(), nil, next); err != nil {
			t.Error(err)
		}
		panic("callback's own")
	}
	if err := client.ProposeAsync(context.Background(), nil, next); err != nil {
		t.Fatal(err)
	}
	f.Settle()
	select {
	case <-ended:
	default:
		t.Errorf("%d proposals are left", left)
	}
	actortest.Await(t, "the panics are logged", func() bool {
		logging.Lock()
		defer logging.Unlock()
		return strings.Count(logged.String(), "callback's own") >= 9
	})
	if got := f.End(f.Proposes(context.Background(), client, "x")); got.Err != nil {
		t.Error(got.Err)
	}
}

// Each request ends with its true outcome.
func TestCloseEndsRequestsInFlight(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, nil)
	opened := false
	s.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession && !opened {
			opened = true
			return &request.Reply{Index: 1}
		}
		if fr, _ := session.Decode(c.Payload); string(fr.Data) == "lost" {
			return rejects(raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
		}
		return nil
	}
	client := clientOf(f, Config{InFlightMax: 2}, 1)
	out := f.Proposes(context.Background(), client, "out")
	parked := f.Proposes(context.Background(), client, "lost")
	f.Pass(1)
	waits := make(chan error, 1)
	go func() { _, err := client.Propose(context.Background(), nil); waits <- err }()
	actortest.Await(t, "a waiter", func() bool {
		client.mu.Lock()
		defer client.mu.Unlock()
		return client.commands.inState[waiting] == 1
	})
	client.Close()
	client.Close()
	if err := <-waits; !errors.Is(err, ErrClosed) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("who waited for room got %v", err)
	}
	f.End(out)
	f.End(parked)
	if !errors.Is(out.Err, ErrClosed) || !errors.Is(out.Err, raftpb.ErrUnknown) {
		t.Errorf("an attempt was out: got %v", out.Err)
	}
	if !errors.Is(parked.Err, ErrClosed) || !errors.Is(parked.Err, raftpb.ErrNotApplied) {
		t.Errorf("it waited for a session: got %v", parked.Err)
	}
	for _, c := range s.Requests {
		c.Answer(f.System, *actortest.Applied)
	}
	f.Pass(100)
	if out.Ended != 1 || parked.Ended != 1 {
		t.Errorf("ended %d and %d times", out.Ended, parked.Ended)
	}
	for name, ask := range map[string]func() error{
		"Propose": func() error { _, err := client.Propose(context.Background(), nil); return err },
		"Query":   func() error { _, err := client.Query(context.Background(), nil); return err },
		"ProposeAsync": func() error {
			return client.ProposeAsync(context.Background(), nil, func(machine.Result, error) {
				t.Error("done was called")
			})
		},
	} {
		if err := ask(); !errors.Is(err, ErrClosed) || !errors.Is(err, raftpb.ErrNotApplied) {
			t.Errorf("%s of a closed client: got %v", name, err)
		}
	}
	if _, ok := f.Clock.Next(); ok {
		t.Error("it still gets ticks")
	}
	if _, there := f.System.ProcessRegistry.GetLocal(client.worker.self.Id); there {
		t.Error("its worker still exists")
	}
}

func TestAProposalNeedsNoCallback(t *testing.T) {
	f := actortest.NewFixture(t)
	var logged strings.Builder
	s := f.NewStub(1, nil)
	client := clientOf(f, Config{Logger: hclog.New(&hclog.LoggerOptions{Output: &logged})}, 1)
	defer client.Close()
	if err := client.ProposeAsync(context.Background(), nil, nil); err != nil {
		t.Fatal(err)
	}
	f.Settle()
	if n := s.Count(request.Propose); n != 1 || logged.Len() > 0 {
		t.Errorf("%d commands were proposed:\n%s", n, &logged)
	}
}

func TestAnIdleClientGetsNoTicks(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, nil)
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	for range 3 {
		if _, ok := f.Clock.Next(); ok {
			t.Fatal("it gets ticks already")
		}
		got := f.Proposes(context.Background(), client, "x")
		f.Settle()
		if _, ok := f.Clock.Next(); !ok {
			t.Fatal("it gets no ticks though a proposal is in flight")
		}
		f.End(got)
		f.Pass(idleTicks)
	}
}

// Many proposals that were rejected by the same member move the client on only once.
func TestAllProposalsMoveOnTogether(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, script(rejects(raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)))
	second, third := f.NewStub(2, nil), f.NewStub(3, nil)
	client := clientOf(f, Config{}, 1, 2, 3)
	defer client.Close()
	var all []*actortest.Promise
	for i := range 100 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
	}
	for i, a := range all {
		if f.End(a); a.Err != nil {
			t.Fatal(a.Err)
		}
		if got := string(second.Proposals()[i].Data); got != fmt.Sprint(i) {
			t.Errorf("attempt %d is %q", i, got)
		}
	}
	if len(third.Requests) > 0 {
		t.Errorf("the third was asked %d times", len(third.Requests))
	}
}
