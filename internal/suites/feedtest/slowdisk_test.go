package feedtest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// A gatedStore makes each write of a history wait until isOpen is closed. Its log works as usual.
type gatedStore struct {
	*persist.Store
	isOpen  chan struct{}
	waiting *atomic.Int64
}

type gatedStorage struct {
	node.Storage
	store gatedStore
}

type gatedArchive struct {
	hooks.Archive
	store gatedStore
}

func (s gatedStore) Unwrap() raft.Store { return s.Store }

func (s gatedStore) Open(group string, id raft.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	return gatedStorage{storage, s}, err
}

func (s gatedStorage) Unwrap() node.Storage { return s.Storage }

func (s gatedStorage) OpenArchive(ownBytes int64) hooks.Archive {
	return gatedArchive{s.Storage.(hooks.ArchiveStorage).OpenArchive(ownBytes), s.store}
}

func (a gatedArchive) Append(blocks []*block.Block) int {
	a.store.waiting.Add(1)
	<-a.store.isOpen
	return a.Archive.Append(blocks)
}

// prepare returns a function that sets s to a new store, and gives it to a process.
func (s *gatedStore) prepare(t *testing.T) func(*simtest.Process) {
	return func(p *simtest.Process) {
		opened := must(persist.Open(p.Options.Dir, persist.Options{
			SegmentBytes: 1 << 20, Logger: hclog.NewNullLogger(),
		}))(t)
		*s = gatedStore{opened, make(chan struct{}), new(atomic.Int64)}
		p.Options.Store, p.Options.Dir = *s, ""
	}
}

func TestACommandWaitsForNoWriteOfTheHistory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	var store gatedStore
	run(t, 1, store.prepare(t), func(t *testing.T, f *fleet) {
		t.Cleanup(func() { check(t, store.Close()) })
		defer close(store.isOpen)
		v, ctx := f.members[0], f.within(time.Minute)
		f.propose(4, 500_000)
		go v.Snapshot(ctx) // waits for the history
		time.Sleep(time.Second)
		start := time.Now()
		for range 150 { // more than the budget
			must(v.Propose(ctx, strings.Repeat("x", 500_000)))(t)
		}
		if waited := time.Since(start); waited > 0 || store.waiting.Load() != 1 {
			t.Errorf("the commands took %v beside %d hanging writes, want no time and one",
				waited, store.waiting.Load())
		}
	})
}

func TestASnapshotWaitsForTheHistoryOfItsCommands(t *testing.T) {
	var store gatedStore
	run(t, 1, store.prepare(t), func(t *testing.T, f *fleet) {
		t.Cleanup(func() { check(t, store.Close()) })
		done := make(chan error, 1)
		go func() { done <- f.members[0].Snapshot(f.within(time.Minute)) }()
		time.Sleep(time.Second)
		if len(done) > 0 {
			t.Error("the snapshot is complete, although the history has written nothing")
		}
		close(store.isOpen)
		check(t, <-done)
	})
}
