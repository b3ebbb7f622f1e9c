package persist

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

// Small writes pass those of other members, so each member's own order needs a check.
func TestABacklogKeepsTheOrderOfEachMemberAndBoundsItsBatches(t *testing.T) {
	const batchBytes, largeBytes = 2 * smallSubmissionBytes, smallSubmissionBytes + 1000
	for seed := range uint64(10) {
		random, disk := rand.New(rand.NewPCG(seed, 0)), simfs.New()
		options := onDisk(disk, 1)
		options.SegmentBytes, options.BatchBytesMax = 1<<20, batchBytes
		s := mustOpen(t, useDir, options)
		members, durable := make([]node.Storage, 12), make([]node.Index, 12)
		for k := range members {
			members[k] = mustMember(t, s, fmt.Sprint("g", k), 1)
		}
		for range 150 {
			k, bytes := random.IntN(len(members)), random.IntN(smallSubmissionBytes/2)
			if k < 4 && random.IntN(4) > 0 {
				bytes = largeBytes
			}
			before := s.queue.oldestBytes()
			appendSome(t, members[k], 1, 1, bytes, node.EntryCommand)
			last := members[k].Log().LastIndex()
			members[k].Sync(uint64(last), func(seq uint64, err error) {
				must(t, err)
				if node.Index(seq) <= durable[k] {
					t.Errorf("seed %d: got the sync %d after %d", seed, seq, durable[k])
				}
				durable[k] = node.Index(seq)
			})
			isFull := before >= 2*batchBytes || before >= batchBytes && bytes == largeBytes
			if isFull && s.queue.oldestBytes() > before {
				t.Fatalf("seed %d: %d bytes have joined a batch of %d", seed, bytes, before)
			}
			if random.IntN(12) == 0 {
				s.writeNext()
				must(t, s.failure())
			}
		}
		again := mustOpen(t, useDir, onDisk(disk.PowerLoss(simfs.CrashPoint{}), 2))
		for k, want := range durable {
			got := readAll(t, mustMember(t, again, fmt.Sprint("g", k), 1))
			if len(got) < int(want) {
				t.Errorf("seed %d: got %d entries after a power cut, want %d", seed, len(got), want)
			}
		}
	}
}

func (q *writeQueue) oldestBytes() int {
	if len(q.batches) == 0 {
		return 0
	}
	return len(q.batches[0].buffer)
}
