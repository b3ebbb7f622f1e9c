package persist

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

// The writer reads the entries of a laggard itself, with one read for each of their batches.
func TestTheWriterDoesNotQueueBehindReaders(t *testing.T) {
	const readers, entries, readTime = 100, 200, time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		disk := simfs.New()
		var isSlow atomic.Bool
		options := onDisk(disk, 1)
		options.SegmentBytes = 1 << 20
		options.fs = &hookedReads{FS: disk, onRead: func() {
			if isSlow.Load() {
				time.Sleep(readTime)
			}
		}}
		s := mustOpen(t, useDir, options)
		laggard := mustMember(t, s, "laggard", 1)
		for range entries {
			appendSome(t, laggard, 1, 1, 100, node.EntryCommand)
			commitAll(t, s, laggard)
		}
		var others []node.Storage
		for k := range readers {
			m := mustMember(t, s, fmt.Sprint("g", k), 1)
			appendSome(t, m, 1, 1, 100, node.EntryCommand)
			commitAll(t, s, m)
			others = append(others, m)
		}
		isSlow.Store(true)
		var reading sync.WaitGroup
		for _, m := range others {
			reading.Go(func() {
				for isSlow.Load() {
					if _, err := m.ReadEntries(1, 2, node.Unlimited); err != nil {
						t.Error(err)
					}
				}
			})
		}
		s.laggards = []*member{laggard.(*member)} // as chooseLaggards does in a long log
		start := time.Now()
		s.writeNext()
		if took := time.Since(start); took > 2*entries*readTime {
			t.Errorf("the writer took %v for %d reads of %v", took, entries, readTime)
		}
		isSlow.Store(false)
		reading.Wait()
		must(t, s.Close())
	})
}

// A member under a steady load submits again before its last write is durable.
func TestASteadyMemberPassesABacklog(t *testing.T) {
	const batchBytes = 2 * smallSubmissionBytes
	options := onDisk(simfs.New(), 1)
	options.SegmentBytes, options.BatchBytesMax = 4<<20, batchBytes
	s := mustOpen(t, useDir, options)
	bulk, steady := mustMember(t, s, "bulk", 1), mustMember(t, s, "steady", 1)
	writes, waited := 0, 0
	submit := func(m node.Storage, bytes int) {
		appendSome(t, m, 1, 1, bytes, node.EntryCommand)
		m.Sync(uint64(writes), func(at uint64, _ error) {
			if m == steady {
				waited = writes - int(at)
			}
		})
	}
	submit(bulk, batchBytes)
	submit(steady, 10) // behind a batch that is full
	for range 10 {
		submit(bulk, batchBytes)
	}
	for range 50 {
		submit(steady, 10)
		submit(bulk, batchBytes)
		writes++
		s.writeNext()
	}
	if waited > 2 {
		t.Errorf("after %d writes, a small one has waited for %d", writes, waited)
	}
	must(t, s.Close())
}
