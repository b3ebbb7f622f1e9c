package admin

import (
	"testing"

	raft "example.com/raftactor/actor"
)

func TestEachEventIsRecordedOnceAlsoAfterARestartWithAnEarlierClock(t *testing.T) {
	event := func(number uint64, timeMs int64, text string) *raft.Event {
		return &raft.Event{Number: number, TimeUnixMs: timeMs, Text: text}
	}
	w, m := &watcher{}, &member{id: 1}
	for _, events := range [][]*raft.Event{
		{event(1, 900, "a")},
		{event(1, 900, "a"), event(2, 901, "b")},
		nil,
		{event(2, 901, "b")},
		{event(1, 100, "c"), event(2, 101, "d")},
	} {
		w.addRecords(m, events)
	}
	got := ""
	for _, r := range w.records {
		got += r.Text
	}
	if got != "abcd" {
		t.Errorf("got the records %q, want abcd", got)
	}
}
