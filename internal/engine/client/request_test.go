package client

import (
	"context"
	"errors"
	"sync"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/internal/harness/sampletest"
)

// The next request gets the channel, and a late token would end it at once.
func TestAnEndedRequestWaitsForItsToken(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for range 100 {
		o := &clientRequest{ctx: ctx, done: make(chan struct{}, 1)}
		o.hasEnded.Store(true) // the token follows
		returned := make(chan struct{})
		go func() {
			o.wait()
			close(returned)
		}()
		o.done <- struct{}{}
		<-returned
		if len(o.done) > 0 || o.err != nil {
			t.Fatalf("there are %d tokens, and the error is %v", len(o.done), o.err)
		}
	}
}

// Its error may say that no attempt was made.
func TestAnEndedRequestMakesNoAttempt(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, nil)
	c := clientOf(f, Config{NoSession: true}, 1)
	defer c.Close()
	o := &clientRequest{first: request.Request{Kind: request.Propose}, inflight: &c.proposals, ctx: context.Background()}
	o.callback = func(machine.Result, error) {}
	if err := c.proposals.acquire(o, false); err != nil {
		t.Fatal(err)
	}
	c.worker.end(o, ErrClosed)
	o.encode(nil)
	o.send(&o.first)
	f.Run()
	if len(s.Requests) > 0 {
		t.Errorf("%d attempts were made", len(s.Requests))
	}
}

// A request may wait for long: for a member to be ready, or for an index that is far ahead. Only
// the commands of a session have to wait for it, since a session knows so many of them.
func TestASlowRequestDelaysNoOther(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f := newInflightRequests(idleClient(t), 100, 1<<20, false)
	begin := func() *clientRequest {
		o := &clientRequest{inflight: &f, ctx: context.Background()}
		if err := f.acquire(o, false); err != nil {
			t.Fatalf("request %d: %v", f.next, err)
		}
		return o
	}
	end := func(o *clientRequest) {
		f.release(o)
	}
	long := []*clientRequest{begin(), begin()}
	for i := range 3 * session.SequencesMax {
		end(begin())
		if i == session.SequencesMax {
			end(begin())
			long = append(long, begin())
		}
	}
	if got := f.matching(func(*clientRequest) bool { return true }); len(got) != len(long) {
		t.Errorf("%d are in flight, want %d", len(got), len(long))
	}
	for f.count < 100 {
		long = append(long, begin())
	}
	if err := f.acquire(&clientRequest{inflight: &f, ctx: context.Background()}, false); err == nil {
		t.Error("more were let in than there is room for")
	}
	for _, o := range long {
		end(o)
	}
	if !f.isEmpty() {
		t.Errorf("%d are in flight", f.count)
	}
}

func TestNoRequestWaitsWhileThereIsRoom(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f := newInflightRequests(idleClient(t), 1, 1<<20, true)
	ctx := actortest.Within(t, actortest.HangTimeout)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 50_000 {
				o := &clientRequest{inflight: &f, ctx: ctx}
				if err := f.acquire(o, true); err != nil {
					t.Error(err)
					return
				}
				f.release(o)
			}
		})
	}
	all.Wait()
}

// A large command that waits for room may delay a small one.
func TestACanceledRequestAdmitsTheNext(t *testing.T) {
	f := newInflightRequests(idleClient(t), 10, 100, false)
	ctx := actortest.Within(t, actortest.HangTimeout)
	newRequest := func(ctx context.Context, bytes int32) *clientRequest {
		return &clientRequest{inflight: &f, ctx: ctx, bytes: bytes}
	}
	if err := f.acquire(newRequest(ctx, 60), false); err != nil {
		t.Fatal(err)
	}
	impatient, stop := context.WithCancel(ctx)
	quit, let := make(chan error, 1), make(chan error, 1)
	waits := func(n int) func() bool {
		return func() bool {
			f.mu.Lock()
			defer f.mu.Unlock()
			return len(f.waiting) == n
		}
	}
	go func() { quit <- f.acquire(newRequest(impatient, 60), true) }()
	actortest.Await(t, "the large one waits", waits(1))
	go func() { let <- f.acquire(newRequest(ctx, 10), true) }()
	actortest.Await(t, "the small one waits", waits(2))
	stop()
	if err := <-quit; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if err := <-let; err != nil {
		t.Errorf("got %v, although there is room", err)
	}
}
