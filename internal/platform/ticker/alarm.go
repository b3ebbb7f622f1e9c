package ticker

import (
	"container/heap"
	"math"
	"sync"
)

// never is the time of an alarm that is not set.
const never = math.MaxInt64

// An Alarm calls a function when a tick is reached.
type Alarm struct {
	ticker *Ticker
	wake   func()

	// mu must be locked after Ticker.mu, if both are needed.
	mu sync.Mutex
	// Guarded by mu.

	at       int64
	isClosed bool
	// isChanged is true while the alarm is in the ticker's list of changed alarms. nextChanged is
	// the next alarm in that list.
	isChanged   bool
	nextChanged *Alarm

	// Guarded by ticker.mu.

	// heapAt is the time by which the heap orders the alarm. heapIndex is its position in the heap, or
	// negative if it is not in the heap.
	heapAt    int64
	heapIndex int
}

// Set makes the alarm call wake once, when Ticks reaches at, which may be immediately. It replaces
// an earlier setting.
func (a *Alarm) Set(at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isClosed {
		return
	}
	if at != a.at && !a.isChanged {
		a.isChanged = true
		a.ticker.addChange(a)
	}
	a.at = at
	a.wakeIfDue()
}

// Close ends the alarm. It may be called more than once.
func (a *Alarm) Close() {
	a.mu.Lock()
	wasClosed := a.isClosed
	a.isClosed, a.at = true, never
	a.mu.Unlock()
	if !wasClosed {
		a.ticker.remove(a)
	}
}

// expire calls wake, unless the alarm has just been set to a later time.
func (a *Alarm) expire() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.wakeIfDue()
}

// wakeIfDue is called with mu held.
func (a *Alarm) wakeIfDue() {
	if a.at <= a.ticker.Ticks() {
		a.at = never
		a.wake()
	}
}

// takeChange takes the alarm off the list of changed ones.
func (a *Alarm) takeChange() (at int64, next *Alarm) {
	a.mu.Lock()
	defer a.mu.Unlock()
	next, a.nextChanged, a.isChanged = a.nextChanged, nil, false
	return a.at, next
}

// An alarmHeap has the earliest alarm first.
type alarmHeap []*Alarm

// move adds, moves or removes an alarm.
func (h *alarmHeap) move(a *Alarm, at int64) {
	switch a.heapAt = at; {
	case a.heapIndex >= 0 && at == never:
		heap.Remove(h, a.heapIndex)
	case a.heapIndex >= 0:
		heap.Fix(h, a.heapIndex)
	case at != never:
		heap.Push(h, a)
	}
}

func (h alarmHeap) Len() int           { return len(h) }
func (h alarmHeap) Less(i, j int) bool { return h[i].heapAt < h[j].heapAt }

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
