package apply

import (
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// hashCostPerEntry limits the time that a busy member spends on hashes, averaged per entry.
const hashCostPerEntry = time.Microsecond

// stateHashes decides when the applier hashes the state: on request, and at each multiple of an
// interval that grows with the cost of a hash. Intervals are ChecksumEntries times a power of two,
// so members with different costs still have indices in common.
type stateHashes struct {
	machine machine.StateHasher // or nil
	// wanted is the index of the newest request, or zero.
	wanted node.Index
	// demanded is the index at which the leader has asked all members for a hash, or zero.
	demanded node.Index
	// stall is the time that the last capture of the state has taken, for a hash or a snapshot.
	stall time.Duration
	// last is the newest hash, or nil. The child actor that computes a hash sets last, and clears
	// isRunning.
	last      atomic.Pointer[Found]
	isRunning atomic.Bool
}

// runEntriesMax limits the entries of a batch.
const runEntriesMax = 4096

// nextStop returns the index at which the applier must interrupt its run of entries, because a hash
// of the state may be due there.
func (a *applier) nextStop() node.Index {
	if a.hashes.machine == nil {
		return a.applied + runEntriesMax
	}
	stop := (a.applied/a.ChecksumEntries + 1) * a.ChecksumEntries
	for _, index := range [...]node.Index{a.hashes.wanted, a.hashes.demanded} {
		if index > a.applied {
			stop = min(stop, index)
		}
	}
	return stop
}

func (a *applier) hashIfDue() {
	if a.hashes.machine == nil {
		return
	}
	cost := a.hashes.stall
	if last := a.hashes.last.Load(); last != nil {
		cost = max(cost, last.Cost)
	}
	blocks := uint64(cost/hashCostPerEntry) / uint64(a.ChecksumEntries)
	if stride := a.ChecksumEntries << bits.Len64(blocks); a.applied%stride == 0 {
		a.hash()
	}
	a.hashIfWanted()
}

func (a *applier) hashIfWanted() {
	h := &a.hashes
	if a.applied == 0 || h.isRunning.Load() || a.applied != h.wanted && a.applied != h.demanded {
		return
	}
	a.hash()
	if h.wanted == a.applied {
		h.wanted = 0
	}
	if h.demanded == a.applied {
		h.demanded = 0
	}
}

// hash captures the state, and spawns a child actor that computes its hash.
func (a *applier) hash() {
	h := &a.hashes
	if h.machine == nil || h.isRunning.Load() || a.isAhead() || a.isSkipping {
		return
	}
	if last := h.last.Load(); last != nil && last.Index >= a.lastCommand {
		same := *last
		same.Index = a.applied
		a.ctx.Send(a.Member, &same)
		return
	}
	child := &hashActor{hashes: h, member: a.Member}
	start := time.Now()
	err := CallMachine("HashState", func() error {
		child.sum = h.machine.HashState()
		return nil
	})
	h.stall = time.Since(start)
	child.found = Found{Subject: node.SubjectState, Index: a.applied, Cost: h.stall, Err: err}
	h.isRunning.Store(true)
	a.ctx.Spawn(a.ChildProps(a.Member, func() actor.Actor { return child }))
}

// A hashActor computes the hash of a captured state, reports it, and stops.
type hashActor struct {
	hashes *stateHashes
	member *actor.PID
	sum    func() (uint64, error)
	found  Found
}

func (h *hashActor) Receive(ctx actor.Context) {
	if _, isStarted := ctx.Message().(*actor.Started); !isStarted {
		return
	}
	found, start := h.found, time.Now()
	if found.Err == nil {
		found.Err = CallMachine("the sum of HashState", func() (err error) {
			found.Value, err = h.sum()
			return err
		})
	}
	h.sum = nil // free the memory: a parent keeps its last child alive
	found.Cost += time.Since(start)
	h.hashes.last.Store(&found)
	h.hashes.isRunning.Store(false)
	ctx.Send(h.member, &found)
	ctx.Stop(ctx.Self())
}
