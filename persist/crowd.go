package persist

import (
	"runtime"
	"sync/atomic"
)

// A disk can be faster than the CPU that serves many busy groups. The writer would then take each
// few records as a batch, whose system calls leave even less CPU for the members. So the writer of
// a crowded store first lets the runnable members add their records. With 100 busy groups, that
// saves two of three writes. If no goroutine waits for a CPU, it costs no time.

const (
	// crowdMembersMin is the number of members in one batch that make a store crowded.
	crowdMembersMin = 8
	// crowdBatches is the number of batches for which it stays crowded, because the sizes of
	// batches vary widely under the same load.
	crowdBatches = 16
)

// A crowd tracks whether many members write to a store. The zero value is not crowded.
type crowd struct {
	batchesLeft atomic.Int32 // written only by the writer
}

// recordBatch records a batch that has completed the syncs of a number of members.
func (c *crowd) recordBatch(members int) {
	if members >= crowdMembersMin {
		c.batchesLeft.Store(crowdBatches)
	} else if c.isPresent() {
		c.batchesLeft.Add(-1)
	}
}

func (c *crowd) isPresent() bool { return c.batchesLeft.Load() > 0 }

// awaitMembers lets the members of a crowd run before the writer takes its next batch.
func (c *crowd) awaitMembers() {
	if c.isPresent() {
		runtime.Gosched()
	}
}

// IsCrowded reports whether many members have recently shared a batch.
func (m *member) IsCrowded() bool { return m.store.crowd.isPresent() }
