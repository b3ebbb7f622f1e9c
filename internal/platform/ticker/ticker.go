// Package ticker counts ticks for many members, and wakes only those that have something to do. So
// a tick costs nothing for an idle member.
//
// Each actor system has its own timer. A timer for the whole process would cross the bubbles of
// testing/synctest, in which tests run actor systems in fake time.
//
// # A shortage of CPU
//
// While goroutines wait long for a CPU, replies are late in all groups at once. The groups would
// start elections, which take even more CPU. The ticker therefore slows down while package lag
// detects a shortage of CPU.
//
// Package lag sees goroutines that wait for a CPU and turns that wait for a shared worker, but not
// goroutines that wait at a lock. Members that queue at a shared lock would hide the shortage, and
// all elections would time out. A member's turn therefore sets its alarm without a shared lock.
package ticker

import (
	"container/heap"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/lag"
	"example.com/raftactor/internal/platform/workers"
	"example.com/raftactor/timer"
)

// A Ticker counts the ticks of one interval while it has alarms. It is safe for concurrent use.
type Ticker struct {
	source   timer.Source
	interval time.Duration
	// ticks counts the ticks that have passed, and calls counts the calls of the source that have
	// reported them. Both are written with mu held.
	ticks, calls atomic.Int64
	// uncounted is ticks minus calls. It is stored separately, so that it can be read atomically.
	uncounted atomic.Int64
	// suspension is the latest suspension, or nil.
	suspension atomic.Pointer[Suspension]
	// probes counts the calls of AllowProbe in the current tick.
	probes atomic.Int64
	// changed is a linked list of the alarms that were set in the current tick. It is lock-free,
	// because thousands of members would queue at a lock. The gauge does not see goroutines that wait
	// at a lock, so it would miss a shortage of CPU.
	changed atomic.Pointer[Alarm]

	mu sync.Mutex
	// Guarded by mu.

	pending alarmHeap
	// alarms counts the open alarms. subscription is nil while there are none.
	alarms       int
	subscription *timer.Subscription
	// gauge detects a shortage of CPU. If it is nil, every call from the source counts. withheld is
	// the number of ticks that are held back during a shortage, and are added with the next call that
	// counts.
	gauge    *lag.Gauge
	withheld int64
}

// New returns a ticker.
func New(source timer.Source, interval time.Duration) *Ticker {
	return &Ticker{source: source, interval: interval}
}

// NewLagging returns a ticker that slows down while the process is short of CPU. It reports the
// ticks of that time in one call, as after a suspension. pool may be nil.
func NewLagging(source timer.Source, interval time.Duration, pool *workers.Pool) *Ticker {
	return &Ticker{source: source, interval: interval, gauge: &lag.Gauge{Workers: pool}}
}

// Ticks returns the number of ticks so far.
func (t *Ticker) Ticks() int64 { return t.ticks.Load() }

// Calls returns the number of ticks in which the process was running. The source reports all ticks
// of a suspension in one call.
func (t *Ticker) Calls() int64 { return t.calls.Load() }

// Withheld returns the total time that has not counted towards timeouts, because the process was
// short of CPU or suspended. It never decreases.
func (t *Ticker) Withheld() time.Duration { return time.Duration(t.uncounted.Load()) * t.interval }

// A Suspension is a time in which the process did not run, as after SIGSTOP, in a long pause of its
// virtual machine, or while it was swapped out. Each suspension is a new allocation, so that
// pointers can be compared.
type Suspension struct{ Ticks int64 }

// suspensionTicksMin is the length of the shortest suspension. A busy host misses single ticks.
const suspensionTicksMin = 4

// LastSuspension returns the latest suspension, or nil. A shortage of CPU does not count as a
// suspension.
func (t *Ticker) LastSuspension() *Suspension { return t.suspension.Load() }

// probesMax limits how many members may ask other actor systems for their status in one tick.
const probesMax = 8

// AllowProbe reports whether a member may ask other systems for their status in this tick. With
// this limit, thousands of groups without a leader spend no more CPU on these requests than a few
// hundred.
func (t *Ticker) AllowProbe() bool { return t.probes.Add(1) <= probesMax }

// NewAlarm returns an alarm that is not set. wake must be quick, and must not use the alarm.
func (t *Ticker) NewAlarm(wake func()) *Alarm {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.alarms++; t.subscription == nil {
		t.subscription = t.source.Subscribe(t.interval, t.tick)
	}
	return &Alarm{ticker: t, wake: wake, at: never, heapIndex: -1}
}

// remove forgets an alarm that was closed.
func (t *Ticker) remove(a *Alarm) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pending.move(a, never)
	if t.alarms--; t.alarms == 0 {
		t.subscription.Cancel()
		t.subscription = nil
		t.takeChanges()
	}
}

func (t *Ticker) tick(elapsed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if elapsed >= suspensionTicksMin {
		t.suspension.Store(&Suspension{Ticks: int64(elapsed)})
	}
	if t.withheld += int64(elapsed); t.gauge != nil && !t.gauge.Counts(t.alarms) {
		return
	}
	t.calls.Add(1)
	now := t.ticks.Add(t.withheld) // first: a concurrent Set must see the new count
	t.uncounted.Add(max(t.withheld-1, 0))
	t.withheld = 0
	t.probes.Store(0)
	t.takeChanges()
	for len(t.pending) > 0 && t.pending[0].heapAt <= now {
		heap.Pop(&t.pending).(*Alarm).expire()
	}
}

// addChange adds an alarm to the list of changed alarms, which must not contain it yet.
func (t *Ticker) addChange(a *Alarm) {
	for a.nextChanged = t.changed.Load(); !t.changed.CompareAndSwap(a.nextChanged, a); {
		a.nextChanged = t.changed.Load()
	}
}

// takeChanges updates the heap positions of the alarms that were set since the last call. The
// caller holds mu.
func (t *Ticker) takeChanges() {
	for a := t.changed.Swap(nil); a != nil; {
		at, next := a.takeChange()
		t.pending.move(a, at)
		a = next
	}
}
