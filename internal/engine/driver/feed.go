package driver

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/logread"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// An applierFeed supplies the applier with work.
type applierFeed struct {
	*core.Member
	streams         *backupStreams
	fail            func(error)
	hub             *subscribe.Hub
	history         *history
	publishedStatus *publishedStatus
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

// start spawns the applier and the reader of the log.
func (f *applierFeed) start(newMachine func() machine.Machine) {
	lastIndex := f.Storage.Log().LastIndex()
	f.startIndex = lastIndex
	for _, index := range f.Config.Skip {
		f.skips.Add(index)
		f.work.Add(&apply.Compare{Subject: node.SubjectSkipped, Index: index})
	}
	applier := f.SpawnChild("applier", func() actor.Actor {
		return apply.New(apply.Config{
			Storage: f.Storage, CreateSnapshot: f.createSnapshot,
			NewMachine: newMachine, System: f.System, Member: f.Self,
			Stats: &f.Stats, Logger: f.Logger, RestoreIndex: &f.restoreIndex, Hub: f.hub,
			UnappliedBytesMax: f.Config.UnappliedBytesMax, ChecksumEntries: f.Config.ChecksumEntries,
			Group: f.Config.Group, Skip: f.Config.Skip, Skips: &f.skips, IsLeader: &f.isLeader,
			LastIndex: lastIndex,
			ChildProps: func(owner *actor.PID, producer actor.Producer) *actor.Props {
				return core.CriticalChildProps(f.Config, owner, producer)
			},
			IsSnapshotAwaited: &f.isSnapshotAwaited, FinishedCount: &f.finishedCount,
			IsOutvoted: &f.IsOutvoted, IsHalted: &f.IsHalted, OnApplied: f.witness(),
			History: machineHistory{f.history, f.hub, f.publishedStatus},
		})
	}, actor.WithDispatcher(f.runner))
	f.applier, _ = f.System.ProcessRegistry.GetLocal(applier.Id)
	f.logReader = f.SpawnChild("reader", func() actor.Actor {
		return &logread.Reader{Storage: f.Storage, Member: f.Self}
	})
}

// createSnapshot returns the destination of the machine's next snapshot: a backup that waits for
// it, or the storage. The applier's children call it.
func (f *applierFeed) createSnapshot(
	meta node.SnapshotMeta,
) (w node.SnapshotWriter, isCompressed bool, err error) {
	isCompressed = f.Config.Compress
	if stream := f.streams.takeWaiting(); stream != nil {
		w, isCompressed = stream.Begin(meta), isCompressed && stream.AcceptsCompressed
	} else if w, err = f.Storage.CreateSnapshot(meta); err != nil {
		return nil, false, err
	}
	return reportStalls(w, meta.Index, f.Mailbox), isCompressed, nil
}

// witness returns the function that passes results to a simulation, or nil.
func (f *applierFeed) witness() func(machine.Command, []byte) {
	onApplied := persystem.EdgesOf(f.System).OnApplied
	if onApplied == nil {
		return nil
	}
	return func(c machine.Command, result []byte) {
		onApplied(persystem.Applied{
			Group: f.Config.Group, Version: f.Config.Version,
			Index: uint64(c.Index), Term: uint64(c.Term), TimeUnixNano: c.Time.UnixNano(),
			Command: c.Data, Result: result,
		})
	}
}

// flush sends the work to the applier.
func (f *applierFeed) flush(syncs *heldMessages) {
	if f.hasRestore {
		f.hasRestore, f.heldSeq = false, syncs.requested
	}
	w := f.work
	if !w.IsDue() || syncs.completed < f.heldSeq {
		return
	}
	f.isLeader.Store(f.Node.Role() == node.Leader)
	f.work = apply.NewWork()
	f.sentCount += uint64(w.Steps())
	f.applier.SendUserMessage(nil, w)
}

// finished returns the number of steps that the applier has done. It is safe for concurrent use.
func (f *applierFeed) finished() node.Index { return node.Index(f.finishedCount.Load()) }

// due returns the number of steps that the applier has got, or gets at the end of this turn.
func (f *applierFeed) due() node.Index {
	if f.work.IsDue() {
		return node.Index(f.sentCount + uint64(f.work.Steps()))
	}
	return node.Index(f.sentCount)
}

// readEntries reads entries that are not in memory. The applier does so for the machine, and the
// logread.Reader for other members.
func (f *applierFeed) readEntries(a *node.ReadEntries) {
	read := &logread.Request{Requester: a.Requester, Lo: a.Lo, Hi: a.Hi, BytesMax: a.BytesMax}
	if a.Requester == f.Config.ID {
		f.work.Add(read)
		return
	}
	async.Post(f.System, f.logReader, read)
}

// machineApplied returns the index that the machine has applied, or zero before it has restored its
// snapshot. It is safe for concurrent use.
func (f *applierFeed) machineApplied() node.Index {
	if f.Stats.IsRestoring.Load() {
		return 0
	}
	return node.Index(f.hub.Applied.Load())
}

// restore has the machine restore a snapshot, and skip older ones.
func (f *applierFeed) restore(meta node.SnapshotMeta) {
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
