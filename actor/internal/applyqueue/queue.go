package applyqueue

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/node"
)

// A Queue sends work, such as committed entries and queries, to the applier: the child actor that
// runs the state machine.
type Queue struct {
	*core.Member
	hub   *subscribe.Hub
	syncs *peers.Syncs
	// runner owns the goroutine on which the applier runs. It is nil if shared workers run it.
	runner *childactor.Dispatcher

	// work collects the items that the next Flush sends to the applier.
	work *apply.Work
	// sentCount is the number of work steps sent to the applier so far. See [apply.Work.Steps].
	sentCount uint64
	// finishedCount is the number of work steps that the applier has finished. The applier writes
	// it.
	finishedCount atomic.Uint64
	// applier is an actor.Process instead of a PID, so that sending needs no registry lookup.
	applier   actor.Process
	logReader *actor.PID
	// restoreIndex is the index of the newest snapshot that the state machine must restore. The
	// applier reads it.
	restoreIndex atomic.Uint64
	// isLeader is true if the member was the leader when it last sent work. The applier reads it.
	isLeader atomic.Bool
	// isSnapshotAwaited is true while a request waits for a snapshot. The snapshot writer reads it.
	isSnapshotAwaited atomic.Bool
	// hasRestore is true if Restore was called since the last Flush.
	hasRestore bool
	// heldSeq is the number of the sync that records the latest received snapshot in the log. If a
	// durable state machine restored the snapshot earlier, a crash could leave it ahead of the log.
	// Flush therefore holds all work until this sync is complete.
	heldSeq uint64
	// startIndex is the log's last index when the member started. A durable state machine must not
	// start beyond this index.
	startIndex node.Index
	// end describes the applier's run. The applier sets it when it stops.
	end atomic.Pointer[apply.RunEnd]
}

// New returns the queue of a member whose storage has just been opened.
func New(m *core.Member, hub *subscribe.Hub, syncs *peers.Syncs) *Queue {
	return &Queue{
		Member: m, hub: hub, syncs: syncs, work: apply.NewWork(),
		startIndex: m.Storage.Log().LastIndex(),
	}
}

// Flush sends the collected work to the applier, unless the work has to wait for a sync.
func (q *Queue) Flush() {
	if q.hasRestore {
		q.hasRestore, q.heldSeq = false, q.syncs.Requested()
	}
	w := q.work
	if !w.IsDue() || q.AwaitsDisk() {
		return
	}
	q.isLeader.Store(q.Node.Role() == node.Leader)
	q.work = apply.NewWork()
	q.sentCount += uint64(w.Steps())
	q.applier.SendUserMessage(nil, w)
}

// Finished returns the number of work steps that the applier has finished. It is safe for
// concurrent use.
func (q *Queue) Finished() node.Index { return node.Index(q.finishedCount.Load()) }

// Due returns the number of work steps that were sent to the applier, or are ready to be sent.
func (q *Queue) Due() node.Index {
	if q.work.IsDue() {
		return node.Index(q.sentCount + uint64(q.work.Steps()))
	}
	return node.Index(q.sentCount)
}

// Applied returns the state machine's applied index, or zero until the state machine has restored
// its snapshot. It is safe for concurrent use.
func (q *Queue) Applied() node.Index {
	if q.Stats.IsRestoring.Load() {
		return 0
	}
	return node.Index(q.hub.Applied.Load())
}

// Restore asks the applier to restore a snapshot. The applier skips any older snapshot that is
// still queued.
func (q *Queue) Restore(meta node.SnapshotMeta) {
	q.restoreIndex.Store(uint64(meta.Index))
	log := q.Storage.Log()
	m := &apply.RestoreSnapshot{Meta: meta, First: log.FirstIndex()}
	if m.First <= meta.Index {
		// Ignore the error: the applier reads the entries from the disk if it needs them.
		m.InMemory, _ = log.Entries(m.First, meta.Index+1, node.Unlimited)
	}
	q.work.Add(m)
	q.hasRestore = true
}

// Work returns the work that the next Flush sends to the applier. Callers add items to it.
func (q *Queue) Work() *apply.Work { return q.work }

// AwaitsDisk reports whether the work is held back until a received snapshot is durable.
func (q *Queue) AwaitsDisk() bool { return !q.syncs.IsComplete(q.heldSeq) }

// StartIndex returns the last index that the log had when the member started.
func (q *Queue) StartIndex() node.Index { return q.startIndex }

// End describes the run of the applier. It returns nil until the applier has stopped.
func (q *Queue) End() *apply.RunEnd { return q.end.Load() }

// Skips returns the indices of the skipped commands. It is safe for concurrent use.
func (q *Queue) Skips() []node.Index { return q.Config.Skip }

// SetSnapshotAwaited informs the snapshot writer whether a request is waiting for the snapshot.
func (q *Queue) SetSnapshotAwaited(isAwaited bool) { q.isSnapshotAwaited.Store(isAwaited) }
