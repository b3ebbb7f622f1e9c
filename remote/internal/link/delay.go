package link

import "time"

// A waitTimer measures how long the items of a flow wait in the queue. It times one item at a time,
// and only during a backlog, so that most items do not require reading the clock.
type waitTimer struct {
	// since is the time at which the timed item was queued, or zero. ahead is the number of queued
	// bytes up to the end of that item.
	since time.Time
	ahead int
	// last is the waiting time of the previously timed item.
	last time.Duration
}

func (w *waitTimer) onAdded(flowBytes int) {
	switch {
	case !w.since.IsZero():
	case flowBytes > turnBytes:
		w.since, w.ahead = time.Now(), flowBytes
	default:
		w.last = 0
	}
}

func (w *waitTimer) onTaken(bytes int) {
	if w.ahead -= bytes; w.ahead <= 0 && !w.since.IsZero() {
		*w = waitTimer{last: time.Since(w.since)}
	}
}

func (w *waitTimer) delay() time.Duration {
	if w.since.IsZero() {
		return w.last
	}
	return max(w.last, time.Since(w.since))
}

// Delay returns the time for which the messages of a group wait before they leave for an address.
func (t *Transport) Delay(group, address string) (longest time.Duration) {
	t.mu.RLock()
	p := t.peers[address]
	t.mu.RUnlock()
	if p == nil {
		return 0
	}
	for kind := range p.outbound {
		longest = max(longest, p.outbound[kind].queue.delay(flowKey{name: group}))
	}
	return longest
}

func (q *queue) delay(key flowKey) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	if f := q.flows.byKey[key]; f != nil {
		return f.wait.delay()
	}
	return 0
}
