package raft

import (
	"testing"
	"time"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/timer"
)

// After a process was suspended, its members do not send the heartbeats of all that time.
func TestTicksAreCountedOnce(t *testing.T) {
	f, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	r := members[leader]
	source := timer.NewManual()
	r.ticks.Stop()
	r.ticks.Start(ticker.New(source, time.Second), r.Wake)
	r.ticks.WakeAfter(100)
	round := func(calls, elapsed int64) (last uint64) {
		source.Advance(time.Duration(calls-1) * time.Second)
		source.Jump(time.Duration(elapsed-calls+1) * time.Second)
		r.handleTicks(r.ticks.Take())
		for _, id := range f.Others(leader) {
			for _, m := range r.outbox.Envelope(id).Messages {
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

func TestAMemberThatStaysWithoutALeaderWakesOnlyToCampaign(t *testing.T) {
	f, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	alone := members[leader%3+1]
	for id, pid := range f.PIDs {
		if id != alone.Config.ID {
			f.System.Root.Stop(pid)
		}
	}
	timeout := alone.Config.Ticks(alone.Config.ElectionTimeout)
	f.Pass(4 * timeout)
	for range 2 * timeout {
		f.Pass(1)
		got, want := alone.ticksUntilDue(), int64(alone.Node.TicksUntilDue())
		if got != want {
			t.Fatalf("got %d ticks, want %d", got, want)
		}
	}
}
