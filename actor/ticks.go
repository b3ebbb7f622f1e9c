package raft

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/mailbox"
	"example.com/raftactor/timer"
)

// A tickCounter collects the timer's ticks between two turns.
type tickCounter struct {
	// elapsed ticks have passed, but are not handled yet. The timer adds to it, and wakes the raft
	// actor when it reaches due.
	elapsed, due atomic.Int64
	// calls counts the calls of the timer that these ticks came in.
	calls atomic.Int64
	// cancel ends the subscription to the timer.
	cancel func()
}

// isDue reports whether the member has something to do.
func (t *tickCounter) isDue() bool { return t.elapsed.Load() >= t.due.Load() }

// nodeTicks returns how many of the elapsed ticks count for the node. If the process was suspended,
// the timer reports all ticks since then in one call. They count as one, because the other members
// had no chance to be heard. The same applies to the ticks after due, when this actor was busy.
func nodeTicks(elapsed, calls, due int64) int64 { return max(1, min(elapsed, calls, due)) }

// ticksPassed: tickCounter.elapsed is not zero.
type ticksPassed struct{}

func (ticksPassed) IgnoreDeadLetterLogging() {}

// start subscribes to the timer.
func (t *tickCounter) start(source timer.Source, interval time.Duration, member *mailbox.Mailbox) {
	t.due.Store(1)
	t.cancel = source.Subscribe(interval, func(elapsed int) {
		t.calls.Add(1)
		ticks, due := t.elapsed.Add(int64(elapsed)), t.due.Load()
		if ticks >= due && ticks-int64(elapsed) < due {
			member.PostUserMessage(ticksPassed{})
		}
	}).Cancel
}

// stop ends the subscription, if there is one.
func (t *tickCounter) stop() {
	if t.cancel != nil {
		t.cancel()
		t.cancel = nil
	}
}
