package driver

import (
	"testing"
	"time"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/timer"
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
	_, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	r := members[leader]
	source := timer.NewManual()
	r.ticks.stop()
	r.ticks.start(ticker.New(source, time.Second), r.Mailbox)
	r.ticks.wakeAfter(100)
	round := func(calls, elapsed int64) (last uint64) {
		source.Advance(time.Duration(calls-1) * time.Second)
		source.Jump(time.Duration(elapsed-calls+1) * time.Second)
		r.handleTicks(r.ticks.take())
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

// A busy member may find the tick of its election together with a heartbeat that has come in time.
func TestIdleTicksPassBeforeTheMessagesOfALateTurn(t *testing.T) {
	var ticks tickCounter
	source := timer.NewManual()
	clock := ticker.New(source, time.Second)
	defer clock.NewAlarm(func() {}).Close()
	ticks.ticker.Store(clock)
	ticks.wakeAfter(10)
	source.Advance(13 * time.Second)
	if elapsed, events := ticks.takeIdle(); elapsed != 9 || events != 9 {
		t.Errorf("got %d ticks and %d events before the messages, want 9 and 9", elapsed, events)
	}
	if elapsed, events := ticks.take(); elapsed != 4 || events != 1 {
		t.Errorf("got %d ticks and %d events after them, want 4 and 1", elapsed, events)
	}
}

func TestAMemberIsDueAtTheFirstDeadline(t *testing.T) {
	_, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	cs := &members[leader].admitted
	cs.expire(false, false)
	for _, timeout := range []time.Duration{time.Hour, 300 * time.Millisecond} {
		if rejected := cs.admit(&request.Request{Timeout: timeout}); rejected != nil {
			t.Fatal(rejected)
		}
		want := int64(min(cs.Config.Ticks(timeout)+1, cs.Config.Ticks(time.Second)))
		if got := cs.ticksUntilDue(); got != want {
			t.Errorf("got %d ticks with a timeout of %v, want %d", got, timeout, want)
		}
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
