package raft

import (
	"testing"

	"example.com/raftactor/node"
)

func TestTicksWithoutTheOthersDoNotCount(t *testing.T) {
	for name, c := range map[string]struct{ elapsed, calls, due, want int64 }{
		"in time":                   {50, 50, 50, 50},
		"earlier, for a message":    {20, 20, 50, 20},
		"a tick late":               {51, 51, 50, 50},
		"busy":                      {500, 500, 1, 1},
		"suspended for 500 ticks":   {510, 11, 50, 11},
		"suspended before any tick": {500, 1, 1, 1},
	} {
		if got := nodeTicks(c.elapsed, c.calls, c.due); got != c.want {
			t.Errorf("%s: %d ticks, want %d", name, got, c.want)
		}
	}
}

// After a process was suspended, its members do not send the heartbeats of all that time.
func TestTicksAreCountedOnce(t *testing.T) {
	_, leader, members := spawnMembers(t, func(*Config) {}, 1, 2, 3)
	r := members[leader]
	r.ticks.due.Store(100)
	round := func(calls, elapsed int64) (last uint64) {
		r.ticks.calls.Store(calls)
		r.ticks.elapsed.Store(elapsed)
		r.handleTicks()
		for _, e := range r.outbox.peerMessages.envelopes {
			for _, m := range e.Messages {
				if h, ok := m.(*node.Heartbeat); ok {
					last = max(last, h.Round)
				}
			}
		}
		return last
	}
	before := round(2, 2)
	if got := round(8, 1208) - before; got > 5 { // one for the suspension, and one for two ticks
		t.Errorf("got %d rounds of heartbeats, want at most 5", got)
	}
}
