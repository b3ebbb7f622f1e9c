package async

import (
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A testQueue is a Queue for numbers, whose goroutine the test runs.
type testQueue struct {
	Queue[any]
	due       func()
	onDeliver func()
	got       []int
	panics    []string
	dropped   int
}

func newTestQueue() *testQueue {
	q := &testQueue{onDeliver: func() {}}
	q.Deliver = func(message any) {
		if message == "panic" {
			panic("one")
		}
		q.got = append(q.got, message.(int))
		q.onDeliver()
	}
	q.Dropped = func(count int) any { return -count }
	q.OnPanic = func(message, reason any) { q.panics = append(q.panics, reason.(string)) }
	q.OnDrop = func() { q.dropped++ }
	q.Go = func(run func()) { q.due = run }
	return q
}

func (q *testQueue) run() {
	if run := q.due; run != nil {
		q.due = nil
		run()
	}
}

func TestAFullQueueDropsMessages(t *testing.T) {
	q := newTestQueue()
	for n := range QueueMax + 100 {
		q.Post(n)
	}
	q.PostForced(-1000)
	if q.Len() != QueueMax+1 || q.dropped != 100 {
		t.Fatalf("%d wait, %d were dropped", q.Len(), q.dropped)
	}
	q.onDeliver = func() {
		if len(q.got) <= QueueMax/2 {
			q.Post(5000) // dropped, too, until half of the queue is free
		}
	}
	q.run()
	q.Post(6000)
	q.run()
	dropped := 100 + QueueMax/2
	var want []int
	for n := range QueueMax {
		want = append(want, n)
	}
	if want = append(want, -1000, -dropped, 6000); !slices.Equal(q.got, want) {
		t.Errorf("got %v at the end, want %v", q.got[max(0, len(q.got)-4):], want[QueueMax-1:])
	}
	if q.Len() != 0 || q.dropped != dropped {
		t.Errorf("%d wait, %d were dropped", q.Len(), q.dropped)
	}
}

func TestAQueueSurvivesAPanic(t *testing.T) {
	q := newTestQueue()
	for _, message := range []any{0, "panic", 2} {
		q.Post(message)
	}
	q.run()
	if !slices.Equal(q.got, []int{0, 2}) || !slices.Equal(q.panics, []string{"one"}) || q.Len() != 0 {
		t.Errorf("got %v, panics %v, %d wait", q.got, q.panics, q.Len())
	}
}

func TestAClosedQueueDeliversTheWaitingMessages(t *testing.T) {
	q := newTestQueue()
	q.Post(1)
	q.Close()
	q.Post(2)
	q.run()
	q.PostForced(3)
	q.run()
	if !slices.Equal(q.got, []int{1}) || q.dropped != 2 {
		t.Errorf("got %v, and %d were dropped; want [1] and 2", q.got, q.dropped)
	}
}

func TestFlushWaitsUnlessTheApplicationIsBlocked(t *testing.T) {
	for takes, want := range map[time.Duration]time.Duration{
		time.Millisecond: 2 * time.Millisecond,
		time.Hour:        flushTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			q, start := Queue[time.Duration]{Deliver: time.Sleep}, time.Now()
			q.Post(takes)
			q.Post(takes)
			q.Flush()
			if got := time.Since(start); got != want {
				t.Errorf("got %v, want %v", got, want)
			}
			time.Sleep(2 * takes) // the goroutine must end with the bubble
		})
	}
}

func TestAQueueWithoutOnPanicSurvivesAPanic(t *testing.T) {
	q := newTestQueue()
	q.OnPanic = nil
	q.Post("panic")
	q.Post(1)
	if q.run(); !slices.Equal(q.got, []int{1}) {
		t.Errorf("got %v, want [1]", q.got)
	}
}

func TestAQueueOutlivesAHandlerThatEndsItsGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delivered := 0
		q := Queue[int]{Deliver: func(int) {
			delivered++
			runtime.Goexit()
		}}
		for k := range 3 {
			q.Post(k)
		}
		if synctest.Wait(); delivered != 3 || q.Len() != 0 {
			t.Errorf("got %d delivered and %d waiting, want 3 and 0", delivered, q.Len())
		}
	})
}
