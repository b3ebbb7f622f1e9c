package apply

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// takeSnapshot captures a view of the machine. A child writes it, while the applier applies further
// entries.
func (a *applier) takeSnapshot(ctx actor.Context, m *TakeSnapshot) error {
	meta := m.Meta
	if meta.Index != a.applied {
		return fmt.Errorf("raft: a snapshot at %d was asked for, and %d is applied", meta.Index,
			a.applied)
	}
	var view machine.View
	err := CallMachine("Snapshot", func() (err error) {
		if view, err = a.machine.Snapshot(); err == nil && view == nil {
			err = errors.New("the machine returned no snapshot")
		}
		return err
	})
	if err != nil {
		err = fmt.Errorf("raft: taking a snapshot of the machine at %d: %w", meta.Index, err)
		ctx.Send(a.Member, &SnapshotEnded{Meta: meta, Err: err})
		return nil
	}
	a.sessions.Suppressed.DropBefore(m.First)
	header := session.EncodeHeader(a.sessions)
	writer := &snapshotWriterActor{
		storage: a.Storage, member: a.Member, meta: meta,
		header: header, view: view, isStopping: &a.isStopping,
	}
	ctx.Spawn(a.ChildProps(a.Member, func() actor.Actor { return writer }))
	return nil
}

// restore restores a snapshot, unless a newer one has replaced it, whose work follows. Then its
// file may be gone.
func (a *applier) restore(ctx actor.Context, meta node.SnapshotMeta) error {
	state, err := a.Storage.OpenSnapshot(meta)
	if err == nil {
		defer state.Close()
	}
	if a.isSkipping = node.Index(a.RestoreIndex.Load()) > meta.Index; a.isSkipping {
		return nil
	}
	if err != nil {
		return fmt.Errorf("raft: opening the snapshot at %d: %w", meta.Index, err)
	}
	sessions, own, err := session.ReadHeader(state, state.Size())
	if err != nil {
		return fmt.Errorf("raft: restoring the snapshot at %d: %w", meta.Index, err)
	}
	if err := a.machine.Restore(own); err != nil {
		return fmt.Errorf("raft: the machine failed to restore the snapshot at %d: %w", meta.Index,
			err)
	}
	a.sessions = sessions
	covered := reject.New(raftpb.Code_OUTCOME_COMPACTED, raftpb.Outcome_UNKNOWN,
		"a snapshot from the leader covers the command's index, so its outcome is unknown")
	a.resolve(request.Reply{Rejected: covered}, func(c *request.Request) bool {
		return c.Index <= meta.Index
	})
	a.setApplied(meta.Index)
	a.Stats.IsRestoring.Store(false)
	ctx.Send(a.Member, &Restored{Index: meta.Index})
	a.serveQueries()
	return nil
}
