package durable

import (
	"testing"

	"example.com/raftactor/cluster/internal/durable/wire"
)

func TestAReplyReachesOnlyTheExchangeOfItsAttempt(t *testing.T) {
	r := replies{inboxes: map[uint64]chan<- any{}}
	old, ended, young := make(chan any, 9), make(chan any, 9), make(chan any, 9)
	oldID, endedID := r.add(old), r.add(ended)
	r.remove(endedID)
	r.lastID = oldID - 1 // the IDs have begun again
	r.remove(r.add(ended))
	youngID := r.add(young)

	for _, id := range []uint64{oldID, endedID, youngID} {
		r.receive(nil, &wire.Reply{Attempt: id + attemptStep})
		r.receive(nil, &wire.Reply{Attempt: id + 2*attemptStep})
	}
	got := [...]int{len(old), len(ended), len(young)}
	if want := [...]int{2, 0, 2}; got != want {
		t.Errorf("got %v replies, want %v", got, want)
	}
}
