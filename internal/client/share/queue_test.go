package share_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/internal/client/share"
)

// A sentRequest has no reply until its context is done.
type sentRequest struct {
	ctx   context.Context
	calls []int
}

// A busyQueue has sent a request, for which the next one waits.
type busyQueue struct {
	share.Queue[int, struct{}]
	sent chan sentRequest
}

func newBusyQueue(t *testing.T) *busyQueue {
	q := &busyQueue{sent: make(chan sentRequest, 8)}
	q.Send = func(ctx context.Context, calls []int, _ *share.Explainer) struct{} {
		q.sent <- sentRequest{ctx, calls}
		return <-ctx.Done()
	}
	q.join(t.Context(), 0)
	<-q.sent
	return q
}

func (q *busyQueue) join(ctx context.Context, calls ...int) {
	go func() { _, _, _ = q.Share(ctx, calls...) }()
	synctest.Wait()
}

func TestQueueLetsNoCallJoinASentOrAbandonedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newBusyQueue(t)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		q.join(ended, 1)
		q.join(t.Context(), 2)
		time.Sleep(time.Second)
		var got []int
		for len(q.sent) > 0 {
			if r := <-q.sent; r.ctx.Err() == nil {
				got = append(got, r.calls...)
			}
		}
		if !slices.Equal(got, []int{2}) {
			t.Errorf("got the calls %v in new requests that go on, want only 2", got)
		}
	})
}

func TestQueueKeepsTheCallsOfACallerInOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newBusyQueue(t)
		q.CallsMax = 4
		q.join(t.Context(), 1, 2)
		q.join(t.Context(), 3, 4, 5)
		q.join(t.Context(), 6)
		for _, want := range [][]int{{1, 2}, {3, 4, 5, 6}} {
			if got := (<-q.sent).calls; !slices.Equal(got, want) {
				t.Errorf("got a request with %v, want %v", got, want)
			}
		}
	})
}

func TestQueueKeepsARequestAsLongAsItsLastCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, want := newBusyQueue(t), time.Now().Add(3*time.Second)
		for call, timeout := range []time.Duration{time.Second, 3 * time.Second, 2 * time.Second} {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			t.Cleanup(cancel)
			q.join(ctx, call)
		}
		r := <-q.sent
		<-r.ctx.Done()
		if got, _ := r.ctx.Deadline(); !got.Equal(want) || !time.Now().Equal(want) {
			t.Errorf("got the deadline %v and the end %v, want %v", got, time.Now(), want)
		}
	})
}
