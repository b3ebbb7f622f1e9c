package ticker

import (
	"testing"
	"time"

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

// A busy member may find the tick of its election together with a heartbeat that has come in time.
func TestIdleTicksPassBeforeTheMessagesOfALateTurn(t *testing.T) {
	var ticks Counter
	source := timer.NewManual()
	clock := New(source, time.Second)
	defer clock.NewAlarm(func() {}).Close()
	ticks.ticker.Store(clock)
	ticks.WakeAfter(10)
	source.Advance(13 * time.Second)
	if elapsed, events := ticks.TakeIdle(); elapsed != 9 || events != 9 {
		t.Errorf("got %d ticks and %d events before the messages, want 9 and 9", elapsed, events)
	}
	if elapsed, events := ticks.Take(); elapsed != 4 || events != 1 {
		t.Errorf("got %d ticks and %d events after them, want 4 and 1", elapsed, events)
	}
}
