package persist

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/simfs"
)

// Files go as soon as the record is durable that releases them.
func TestFilesGoWhenTheirReleaseIsDurable(t *testing.T) {
	disk, s := inMemory(t)
	m := mustMember(t, s, "g", 1)
	for s.wal.segment.number < 4 {
		appendSome(t, m, 1, 4, 3000, node.EntryCommand)
		commitAll(t, s, m)
	}
	last := m.Log().LastIndex()
	must(t, m.Log().Compact(makeSnapshot(t, m, last-2, 1, 100), 1))
	commitAll(t, s, m)

	must(t, m.Log().Compact(makeSnapshot(t, m, last, 1, 100), last))
	commitAll(t, s, m)
	if names, err := disk.ReadDir(filepath.Join(useDir, snapshotsDir)); err != nil || len(names) != 1 {
		t.Errorf("there are snapshots %v, %v, want the newer one only", names, err)
	}
	if n := len(s.wal.segments); n != 1 {
		t.Errorf("there are %d segments, want 1", n)
	}

	must(t, m.Close())
	gone := s.members[MemberName{Group: "g", ID: 1}]
	must(t, gone.acquire())
	gone.log.stage(func(b []byte) []byte { return format.AppendDelete(b, gone.state.key) })
	commitAll(t, s, gone)
	if names := s.Members(); len(names) != 0 {
		t.Errorf("there are members %v", names)
	}
	must(t, s.Close())
}

// Two submissions before the writer takes them are in one batch.
func TestTwoSubmissionsInOneBatchReleaseSegments(t *testing.T) {
	_, s := inMemory(t)
	m := mustMember(t, s, "g", 1)
	for s.wal.segment.number < 4 {
		appendSome(t, m, 1, 4, 3000, node.EntryCommand)
		commitAll(t, s, m)
	}
	last := m.Log().LastIndex()
	must(t, m.Log().Compact(makeSnapshot(t, m, last, 1, 100), last))
	told := func(_ uint64, err error) { must(t, err) }
	if m.Sync(1, told) {
		t.Error("what has not been written is durable")
	}
	appendSome(t, m, 1, 1, 10, node.EntryCommand)
	commitAll(t, s, m)
	if n := len(s.wal.segments); n != 1 {
		t.Errorf("there are %d segments, want 1", n)
	}
	must(t, s.Close())
}

// Many members in one batch are told: each once for each batch, in order, and before Close returns.
func TestManyWaitersAreNotifiedInOrder(t *testing.T) {
	noneLeft(t)
	s := withoutChores(t, simfs.New())
	const rounds = 6
	members := make([]node.Storage, 200)
	told := make([][]uint64, len(members)) // each by one goroutine at a time
	var waiting sync.WaitGroup
	for k := range members {
		members[k] = mustMember(t, s, "g", node.ID(k+1))
	}
	for round := range uint64(rounds) {
		for k, m := range members {
			appendSome(t, m, 1, 1, 100, node.EntryCommand)
			waiting.Add(1)
			m.Sync(round+1, func(seq uint64, err error) {
				must(t, err)
				told[k] = append(told[k], seq)
				waiting.Done()
			})
		}
		if round < rounds-1 { // the rest is for Close
			waiting.Wait()
		}
	}
	must(t, s.Close())
	for k, got := range told {
		if want := []uint64{1, 2, 3, 4, 5, 6}; !slices.Equal(got, want) {
			t.Errorf("member %d was told of %v, want %v", k+1, got, want)
		}
	}
}

// Member 1 ends with a record that asks for no notification, which must not hide its last sync.
func TestAMemberIsNotifiedOfItsLastSyncInABatch(t *testing.T) {
	_, s := inMemory(t)
	members := []node.Storage{mustMember(t, s, "g", 1), mustMember(t, s, "g", 2)}
	notified := make([][]uint64, len(members))
	for seq := range uint64(3) {
		for k, m := range members {
			appendSome(t, m, 1, 1, 10, node.EntryCommand)
			m.Sync(seq+1, func(seq uint64, err error) {
				must(t, err)
				notified[k] = append(notified[k], seq)
			})
		}
	}
	first := members[0].(*member)
	must(t, first.beginWrite(first.appendCommit))
	for s.writeNext() {
	}
	for k, got := range notified {
		if want := []uint64{3}; !slices.Equal(got, want) {
			t.Errorf("member %d: got the syncs %v, want %v", k+1, got, want)
		}
	}
	must(t, s.Close())
}
