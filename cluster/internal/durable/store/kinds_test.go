package store

import (
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/cluster/internal/durable/wire"
)

func TestKindsListsEachKindWithAStateOrAReminderOnce(t *testing.T) {
	p := NewPending(NewTable())
	p.BeginWrites()
	for _, kind := range []string{"b", "ab", "a"} {
		for _, length := range []int{0, 1, 127, 255, 1023} { // 255 and 1023 begin with the byte 0xff
			p.PutState(Name{kind, strings.Repeat("\xff", length)}.StateKey(), "state")
		}
	}
	for _, kind := range []string{"a", "c"} {
		p.Enqueue(&wire.Letter{Kind: kind, Identity: "ann", Reminder: "r"}, 1)
	}
	p.Enqueue(&wire.Letter{Kind: "only a message", Identity: "ann"}, 1)
	if got, want := p.Kinds(), []string{"a", "ab", "b", "c"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
