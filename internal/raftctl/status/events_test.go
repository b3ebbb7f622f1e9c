package status

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl/print"
)

func TestEventsOfARestartWithAnEarlierClockAreNew(t *testing.T) {
	var text strings.Builder
	out, printed := &print.Printer{Out: &text}, map[uint64]*raft.Event{}
	first := &raft.Event{Number: 1, TimeUnixMs: 9000, Text: "<first>"}
	second := &raft.Event{Number: 2, TimeUnixMs: 9000, Text: "<second>"}
	restarted := &raft.Event{Number: 1, TimeUnixMs: 1000, Text: "<restarted>"}
	for _, events := range [][]*raft.Event{{first}, {first, second}, {restarted}, {restarted}} {
		printEvents(out, map[uint64]*raft.Status{1: {Id: 1, Events: events}}, printed, false)
	}
	if err := out.Flush(); err != nil {
		t.Fatal(err)
	}
	for _, e := range []*raft.Event{first, second, restarted} {
		if got := strings.Count(text.String(), e.Text); got != 1 {
			t.Errorf("got %s %d times, want once", e.Text, got)
		}
	}
}
