package applyfeed

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/node"
)

// An Feed supplies the applier with work.
type Feed struct {
	*core.Member
	hub   *subscribe.Hub
	syncs *peers.Syncs
	// runner has the applier's goroutine.
	runner *process.Dispatcher

	// skips is shared with the applier.
	skips apply.Skips
	// work is that of the current turn.
	work *apply.Work
	// sentCount counts the steps of earlier turns, and finishedCount those that the applier has
	// done.
	sentCount     uint64
	finishedCount atomic.Uint64
	// applier is the process, so that messages need no search in the registry.
	applier   actor.Process
	logReader *actor.PID
	// restoreIndex is the index of the newest snapshot that the machine must restore. The applier
	// reads it.
	restoreIndex atomic.Uint64
	// isLeader and isSnapshotAwaited are for the applier, too.
	isLeader, isSnapshotAwaited atomic.Bool
	// hasRestore reports that the work restores a snapshot. Such work waits for the sync heldSeq:
	// after a crash, a durable machine must not be ahead of the log.
	hasRestore bool
	heldSeq    uint64
	// startIndex is the end of the log at the start. A durable machine is not ahead of it.
	startIndex node.Index
}

// New returns the feed of a member whose storage has just been opened.
func New(m *core.Member, hub *subscribe.Hub, syncs *peers.Syncs) *Feed {
	return &Feed{
		Member: m, hub: hub, syncs: syncs, runner: process.NewDispatcher(), work: apply.NewWork(),
		startIndex: m.Storage.Log().LastIndex(),
	}
}

// Flush sends the work to the applier.
func (f *Feed) Flush() {
	if f.hasRestore {
		f.hasRestore, f.heldSeq = false, f.syncs.Requested()
	}
	w := f.work
	if !w.IsDue() || f.AwaitsDisk() {
		return
	}
	f.isLeader.Store(f.Node.Role() == node.Leader)
	f.work = apply.NewWork()
	f.sentCount += uint64(w.Steps())
	f.applier.SendUserMessage(nil, w)
}

// Finished returns the number of steps that the applier has done. It is safe for concurrent use.
func (f *Feed) Finished() node.Index { return node.Index(f.finishedCount.Load()) }

// Due returns the number of steps that the applier has got, or gets at the end of this turn.
func (f *Feed) Due() node.Index {
	if f.work.IsDue() {
		return node.Index(f.sentCount + uint64(f.work.Steps()))
	}
	return node.Index(f.sentCount)
}

// Applied returns the index that the machine has applied, or zero before it has restored its
// snapshot. It is safe for concurrent use.
func (f *Feed) Applied() node.Index {
	if f.Stats.IsRestoring.Load() {
		return 0
	}
	return node.Index(f.hub.Applied.Load())
}

// Restore has the machine restore a snapshot, and skip older ones.
func (f *Feed) Restore(meta node.SnapshotMeta) {
	f.restoreIndex.Store(uint64(meta.Index))
	log := f.Storage.Log()
	m := &apply.RestoreSnapshot{Meta: meta, First: log.FirstIndex()}
	if m.First <= meta.Index {
		// after an error, the applier reads them from the disk if it needs them
		m.InMemory, _ = log.Entries(m.First, meta.Index+1, node.Unlimited)
	}
	f.work.Add(m)
	f.hasRestore = true
}

// Work returns the work that the applier gets at the end of this turn. Callers add to it.
func (f *Feed) Work() *apply.Work { return f.work }

// AwaitsDisk reports whether the work is held back until a received snapshot is durable.
func (f *Feed) AwaitsDisk() bool { return !f.syncs.IsComplete(f.heldSeq) }

// StartIndex returns the last index that the log had when the member started.
func (f *Feed) StartIndex() node.Index { return f.startIndex }

// Skips returns the indices of the skipped commands. It is safe for concurrent use.
func (f *Feed) Skips() []node.Index { return f.skips.All() }

// SetSnapshotAwaited informs the writer of snapshots whether a request waits for its snapshot.
func (f *Feed) SetSnapshotAwaited(isAwaited bool) { f.isSnapshotAwaited.Store(isAwaited) }
