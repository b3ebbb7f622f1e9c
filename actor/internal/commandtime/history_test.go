package commandtime

import (
	"testing"
	"time"

	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
)

func TestAMomentIsAfterItsLogAndAfterEarlierTimes(t *testing.T) {
	// The leader's time is the monotonic clock plus 1000, so the moment has the time 1100. Before
	// the first contact, the drift makes that 1090.
	h := &History{timed: make(chan struct{}), timedAt: 100 + 10*slewDivisor, firstOffset: 1000}
	close(h.timed)
	type entry = hooks.Position
	end := entry{Index: 10, Term: 2, Time: 2000}
	for name, c := range map[string]struct {
		entry           entry
		hasOffset, want bool
	}{
		"in the log":                  {entry: end, want: true},
		"after the log":               {entry: entry{Index: 11, Term: 2, Time: 2000}},
		"replaced in a later term":    {entry: entry{Index: 9, Term: 3, Time: 1500}},
		"replaced by an old leader":   {entry: entry{Index: 9, Term: 1, Time: 2001}},
		"earlier":                     {entry: entry{Index: 11, Time: 1089}, want: true},
		"within the drift":            {entry: entry{Index: 11, Time: 1090}},
		"earlier, with a leader":      {entry{Index: 11, Time: 1199}, true, true},
		"simultaneous, with a leader": {entry{Index: 11, Time: 1200}, true, false},
	} {
		m := moment{history: h, end: end, monotonic: 100, offset: 1100, hasOffset: c.hasOffset}
		if got, err := m.IsAfter(t.Context(), c.entry); got != c.want || err != nil {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, c.want)
		}
	}
}

// A leader may confirm a read index before it has sent this member a heartbeat.
func TestTheHistoryKeepsTheFirstTimeOfALeader(t *testing.T) {
	storage, err := memory.NewStore().Open("g", 1)
	if err != nil {
		t.Fatal(err)
	}
	defer storage.Close()
	c := &core.Member{Storage: storage, System: actortest.QuietSystem()}
	h := NewHistory(c, NewClock(c, time.Now()), catchup.New(c))
	h.catchUp.OnReadIndex(5)
	for offset, isKnown := range []bool{false, false, true, true} {
		h.time.isKnown = isKnown
		h.time.offset.Store(int64(offset))
		h.Update()
	}
	if h.firstOffset != 2 {
		t.Errorf("got the offset %d, want 2", h.firstOffset)
	}
}
