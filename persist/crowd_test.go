package persist

import (
	"testing"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

func TestAStoreIsCrowdedOnlyWhileManyMembersShareItsBatches(t *testing.T) {
	disk := simfs.New()
	s := withoutChores(t, disk)
	var members []node.Storage
	for id := range 1 + crowdMembersMin {
		members = append(members, mustMember(t, s, "g", node.ID(id+1)))
	}
	first, synced := members[0], make(chan error, len(members))
	write := func(m node.Storage, seq uint64) {
		appendSome(t, m, 1, 1, 100, node.EntryCommand)
		if m.Sync(seq, func(_ uint64, err error) { synced <- err }) {
			synced <- nil
		}
	}
	expectCrowded := func(when string, want bool) {
		t.Helper()
		if got := first.(hooks.SharedStorage).IsCrowded(); got != want {
			t.Errorf("%s: got %t for IsCrowded, want %t", when, got, want)
		}
	}

	g := newGate(disk, simfs.Sync)
	write(first, 1)
	<-g.arrived // all other members now share the next batch
	for _, m := range members[1:] {
		write(m, 1)
	}
	expectCrowded("before a shared batch", false)
	g.open(disk)
	for range members {
		must(t, <-synced)
	}
	for k := range uint64(crowdBatches + 1) {
		write(first, 2+k)
		must(t, <-synced)
		if k == 0 {
			expectCrowded("one batch after the shared one", true)
		}
	}
	expectCrowded("after many batches of one member", false)
	must(t, s.Close())
}
