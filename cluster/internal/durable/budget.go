package durable

import (
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// The leader judges a turn by the memory that it adds to each replica, which depends on whether the
// replica's process keeps its states on disk. The replicas of a process have two limits:
//
//   - At the budget (memory.go), turns that add data are discarded. Overwrites and deletions still
//     work, although their responses and their messages may need memory.
//   - The threshold keeps those from killing the process. Only reads, plain deletions, the starts
//     of stored grains, and turns that need no memory are never discarded.
//
// A turn that passes a waiting message on may exceed the budget by an allowance (overdraft.go).

const (
	// The processes of a partition's other replicas lead partitions too, and may have as many
	// writes in flight as this one. So concurrentWriters processes share the space that is left.
	concurrentWriters = 3
)

// A shortageError is the reason why a process has no space for a turn or a replica.
type shortageError string

func (e shortageError) Error() string { return string(e) }

// threshold returns the size of the replicas above which the process is in danger: 246 MiB in
// a container of 512 MiB.
//
// Three members in such cgroups held waiting messages of 26 KB and 2,000 grains of that size, and
// served 50 edits a second. One member was killed and started again, and then all three:
//
//	StatesOnDisk   all survive and start   one runs out of memory
//	without        238 and 246 MiB         265 and 272 MiB
//	with           219, 262 and 285 MiB    302 MiB
//
// The host was short of CPU. With replicas of 212 MiB and 100 edits of 50 KB a second, a member
// that caught up after a restart had a live heap of 390 MiB, so there is little to spare.
//
// With a hard limit below 64 MiB, it is higher, so that the reserve lies above the ceiling.
func (m memory) threshold() int64 { return max(m.Hard/16*9+marginBytes, m.ceiling()+m.reserve()) }

// reserve returns the space below the threshold that only some turns may use: those that store just
// a small response, and the overdraft, without which the messages could not drain.
func (m memory) reserve() int64 { return headroom(m.Hard/budgetDivisor) / 2 }

// growthIn estimates the memory that a turn adds to a replica in a process, without its response.
func (t *turn) growthIn(m memory) int {
	if m.hasStatesOnDisk {
		return t.growth - t.scratchGrowth
	}
	return t.growth
}

// exceedsBudget reports whether a turn adds data to a process whose budget or volume is full.
func (t *turn) exceedsBudget(m memory) bool {
	switch {
	case t.hasDeleted:
		return false
	case t.growth <= 0:
		return t.writesState && !t.isStart && m.refusesStates()
	}
	return m.isVolumeShort || m.isFull() && t.growthIn(m) > 0
}

// exceedsThreshold reports whether a turn that writes adds memory to a process that is in danger.
// uncommitted is the size of the writes that this process has yet to commit. Those may only replace
// each other, so they count only once the budget is full.
func (t *turn) exceedsThreshold(m memory, uncommitted int64) bool {
	growth := t.growthIn(m)
	added := growth + store.OutcomeBytes(t.response)
	switch {
	case !m.isFull() || added <= 0:
		return false
	case growth <= 0 && !store.IsLarge(t.response):
		return !t.hasDeleted && m.stored >= m.threshold()
	}
	return m.stored+concurrentWriters*uncommitted+int64(added) > m.threshold()-m.reserve()
}

// checkBudget returns an error if a replica has no space for a turn's writes. A grain with a stored
// state may always start, so that it can be read and deleted. The caller holds mu, as for the
// leader's other methods in this file.
func (pl *partitionLeader) checkBudget(t *turn) error {
	pl.inheritOverdraft(t)
	// Most turns need so little that they can rely on the reports, and save measuring this process.
	isSlight := t.growth <= 0 && t.scratchGrowth >= 0 && !store.IsLarge(t.response)
	if len(t.writes) == 0 || isSlight && len(pl.memories) == 0 ||
		t.isStart && pl.pending.StateBytes(t.grain.stateKey) > 0 {
		return nil
	}
	var shortage error
	uncommitted := pl.service.uncommittedBytes()
	for address, m := range pl.replicaMemories() {
		growth := t.growthIn(m)
		switch {
		case t.exceedsThreshold(m, uncommitted):
			shortage = m.dangerAt(address)
		case t.exceedsBudget(m):
			shortage, growth = m.shortageAt(address), min(growth, t.growth)
		default:
			continue
		}
		if m.refusesOverdraft() || !pl.advancesBacklog(t, growth) {
			return shortage
		}
	}
	if shortage != nil && !pl.overdraw(t) {
		return shortage
	}
	return nil
}

func (pl *partitionLeader) hasBudgetForMail(mail *wire.Mail) bool {
	return pl.table.Counts().QueuedBytes < queuedBytesWhenFull || pl.acceptsOverdraft(mail) ||
		!pl.hasFullReplica()
}

// hasFullReplica reports whether the process of any replica has no space for more data.
func (pl *partitionLeader) hasFullReplica() bool {
	for _, m := range pl.replicaMemories() {
		if m.refusesGrowth() {
			return true
		}
	}
	return false
}

// publishUncommitted lets the other leaders of this process count this leader's writes. It leaves
// out the states, because they cannot grow in a full budget.
func (pl *partitionLeader) publishUncommitted() {
	pl.service.slots[pl.partition].uncommittedBytes.Store(int64(pl.pending.BytesWithoutStates()))
}

func (s *Service) uncommittedBytes() (bytes int64) {
	for k := range s.slots {
		if slot := &s.slots[k]; slot.leader.Load() != nil {
			bytes += slot.uncommittedBytes.Load()
		}
	}
	return bytes
}

// logRefusal logs a turn that lacks space, unless it has logged one recently. A shortage discards
// thousands of turns, and their callers and the status already have the cause.
func (s *Service) logRefusal(g *grain, err error) {
	s.refusalWarning.Do(func() {
		s.Logger.Warn("turns of durable grains are discarded for lack of space",
			"kind", g.Kind, "identity", g.Identity, "error", err)
	})
}
