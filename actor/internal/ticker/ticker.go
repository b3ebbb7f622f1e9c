// Package ticker counts ticks for many members, and wakes only those that have something to do. So
// a tick costs nothing for an idle member.
package ticker

import (
	"container/heap"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/lag"
	"example.com/raftactor/timer"
)

// A Ticker counts the ticks of one interval while it has alarms. It is safe for concurrent use.
type Ticker struct {
	source   timer.Source
	interval time.Duration
	// ticks have passed, in so many calls of the source. They are written with mu.
	ticks, calls atomic.Int64

	mu sync.Mutex
	// Guarded by mu.

	pending alarmHeap
	// alarms counts the open ones. subscription is nil without any.
	alarms       int
	subscription *timer.Subscription
	// gauge is nil if all calls count. withheld are the ticks of those that it has skipped.
	gauge    *lag.Gauge
	withheld int64
}

// An Alarm calls a function when a tick is reached.
type Alarm struct {
	ticker *Ticker
	wake   func()
	// Guarded by ticker.mu.

	at int64
	// heapIndex is negative unless the alarm is pending.
	heapIndex int
	isClosed  bool
}

// New returns a ticker.
func New(source timer.Source, interval time.Duration) *Ticker {
	return &Ticker{source: source, interval: interval}
}

// NewLagging returns a ticker that slows down while the process is short of CPU. It reports the
// ticks of that time as those of a suspension.
func NewLagging(source timer.Source, interval time.Duration) *Ticker {
	return &Ticker{source: source, interval: interval, gauge: new(lag.Gauge)}
}

// Ticks returns the number of ticks so far.
func (t *Ticker) Ticks() int64 { return t.ticks.Load() }

// Calls returns the number of ticks in which the process was running. The source reports those of a
// suspension in one call.
func (t *Ticker) Calls() int64 { return t.calls.Load() }

// NewAlarm returns an alarm that is not set. wake must be quick, and must not use the alarm.
func (t *Ticker) NewAlarm(wake func()) *Alarm {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.alarms++; t.subscription == nil {
		t.subscription = t.source.Subscribe(t.interval, t.tick)
	}
	return &Alarm{ticker: t, wake: wake, heapIndex: -1}
}

func (t *Ticker) tick(elapsed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.withheld += int64(elapsed); t.gauge != nil && !t.gauge.Counts() {
		return
	}
	t.calls.Add(1)
	now := t.ticks.Add(t.withheld)
	t.withheld = 0
	for len(t.pending) > 0 && t.pending[0].at <= now {
		heap.Pop(&t.pending).(*Alarm).wake()
	}
}

// Set has the alarm wake once, when Ticks reaches at. That may be at once. It replaces an earlier
// setting.
func (a *Alarm) Set(at int64) {
	t := a.ticker
	t.mu.Lock()
	defer t.mu.Unlock()
	switch isMoved := at != a.at; {
	case a.isClosed:
	case at <= t.Ticks():
		a.unset()
		a.wake()
	case a.heapIndex < 0:
		a.at = at
		heap.Push(&t.pending, a)
	case isMoved:
		a.at = at
		heap.Fix(&t.pending, a.heapIndex)
	}
}

// Close ends the alarm. It may be called again.
func (a *Alarm) Close() {
	t := a.ticker
	t.mu.Lock()
	defer t.mu.Unlock()
	if a.isClosed {
		return
	}
	a.isClosed = true
	a.unset()
	if t.alarms--; t.alarms == 0 {
		t.subscription.Cancel()
		t.subscription = nil
	}
}

func (a *Alarm) unset() {
	if a.heapIndex >= 0 {
		heap.Remove(&a.ticker.pending, a.heapIndex)
	}
}

// An alarmHeap has the earliest alarm first.
type alarmHeap []*Alarm

func (h alarmHeap) Len() int           { return len(h) }
func (h alarmHeap) Less(i, j int) bool { return h[i].at < h[j].at }

func (h alarmHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *alarmHeap) Push(alarm any) {
	a := alarm.(*Alarm)
	a.heapIndex, *h = len(*h), append(*h, a)
}

func (h *alarmHeap) Pop() any {
	last := len(*h) - 1
	a := (*h)[last]
	(*h)[last], a.heapIndex = nil, -1
	*h = (*h)[:last]
	return a
}
