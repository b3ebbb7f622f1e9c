package raft

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/process"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// An applierFeed supplies the applier with work.
type applierFeed struct {
	*core
	fail func(error)
	hub  *subscribe.Hub
	// runner has the applier's goroutine.
	runner *process.Dispatcher

	// work is that of the current turn.
	work *apply.Work
	// applier is the process, so that messages need no search in the registry.
	applier   actor.Process
	logReader *actor.PID
	// restoreIndex is the index of the newest snapshot that the machine must restore. The applier
	// reads it.
	restoreIndex atomic.Uint64
}

// start spawns the applier and the reader of the log.
func (f *applierFeed) start(children *children, newMachine func() Machine) {
	applier := children.spawnChild("applier", func() actor.Actor {
		return apply.New(apply.Config{
			NewMachine: newMachine, Storage: f.storage, System: f.system, Member: f.self,
			Stats: &f.stats, Logger: f.logger, RestoreIndex: &f.restoreIndex, Hub: f.hub,
			UnappliedBytesMax: f.cfg.UnappliedBytesMax, ChecksumEntries: f.cfg.checksumEntries,
			ChildProps: f.cfg.criticalChildProps,
		})
	}, actor.WithDispatcher(f.runner))
	f.applier, _ = f.system.ProcessRegistry.GetLocal(applier.Id)
	f.logReader = children.spawnChild("reader", func() actor.Actor {
		return &logread.Reader{Storage: f.storage, Member: f.self}
	})
	f.work = apply.NewWork()
}

// flush sends the work to the applier.
func (f *applierFeed) flush() {
	w := f.work
	if len(w.Items) == 0 {
		return
	}
	f.work = apply.NewWork()
	f.applier.SendUserMessage(nil, w)
}

// readEntries reads entries that are not in memory. The applier does so for the machine, and the
// logread.Reader for other members.
func (f *applierFeed) readEntries(a *node.ReadEntries) {
	read := &logread.Request{Requester: a.Requester, Lo: a.Lo, Hi: a.Hi, BytesMax: a.BytesMax}
	if a.Requester == f.cfg.ID {
		f.work.Add(read)
		return
	}
	async.Post(f.system, f.logReader, read)
}

// machineApplied returns the index that the machine has applied, or zero before it has restored its
// snapshot. It is safe for concurrent use.
func (f *applierFeed) machineApplied() Index {
	if f.stats.IsRestoring.Load() {
		return 0
	}
	return Index(f.hub.Applied.Load())
}

// restore has the machine restore a snapshot, and skip older ones.
func (f *applierFeed) restore(meta node.SnapshotMeta) {
	f.restoreIndex.Store(uint64(meta.Index))
	f.work.Add(&apply.RestoreSnapshot{Meta: meta})
}
