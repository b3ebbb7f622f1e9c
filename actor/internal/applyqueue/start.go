package applyqueue

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// Start spawns the applier, and the actor that reads old entries from the disk. It passes its
// arguments to the applier: [apply.Config] describes them.
func (q *Queue) Start(
	newMachine func() machine.Machine, history hooks.History, past apply.PastRun,
	createSnapshot func(node.SnapshotMeta) (apply.Destination, error),
) {
	for _, index := range q.Config.Skip {
		q.work.Add(&apply.Compare{Subject: node.SubjectSkipped, Index: index})
	}
	lastJump := jump.Decode(q.Node.DriverMemo())
	applier := q.SpawnChild("applier", func() actor.Actor {
		return apply.New(apply.Config{
			Storage: q.Storage, CreateSnapshot: createSnapshot,
			NewMachine: newMachine, System: q.System, Member: q.Self,
			Stats: &q.Stats, Logger: q.Logger, RestoreIndex: &q.restoreIndex, Hub: q.hub,
			UnappliedBytesMax: q.Config.UnappliedBytesMax,
			ChecksumEntries:   q.Config.ChecksumEntries, Group: q.Config.Group,
			Skip: q.Config.Skip, IsLeader: &q.isLeader,
			LastIndex: q.startIndex, Jump: lastJump, Past: past, End: &q.end,
			ChildProps: func(owner *actor.PID, producer actor.Producer) *actor.Props {
				return core.CriticalChildProps(q.Config, owner, producer)
			},
			IsSnapshotAwaited: &q.isSnapshotAwaited, FinishedCount: &q.finishedCount,
			IsOutvoted: &q.IsOutvoted, IsHalted: &q.IsHalted, OnApplied: q.onAppliedHook(),
			History: history,
		})
	}, actor.WithDispatcher(q.newDispatcher()))
	q.applier, _ = q.System.ProcessRegistry.GetLocal(applier.Id)
	q.logReader = q.SpawnChild("reader", func() actor.Actor {
		return &logread.Reader{Storage: q.Storage, Member: q.Self}
	})
}

// newDispatcher returns the dispatcher for the applier.
func (q *Queue) newDispatcher() actor.Dispatcher {
	if q.Workers != nil {
		return q.Workers
	}
	q.runner = childactor.NewDispatcher()
	return q.runner
}

// onAppliedHook returns a function that reports each applied command and its result to a test
// simulation. Outside of a simulation, it returns nil.
func (q *Queue) onAppliedHook() func(machine.Command, []byte) {
	onApplied := persystem.EdgesOf(q.System).OnApplied
	if onApplied == nil {
		return nil
	}
	return func(c machine.Command, result []byte) {
		onApplied(persystem.Applied{
			Group: q.Config.Group, Version: q.Config.Version,
			Index: uint64(c.Index), Term: uint64(c.Term), TimeUnixNano: c.Time.UnixNano(),
			Command: c.Data, Result: result,
		})
	}
}

// Close ends the applier's goroutine. Call it after the applier has stopped.
func (q *Queue) Close() {
	if q.runner != nil {
		q.runner.Close()
	}
}
