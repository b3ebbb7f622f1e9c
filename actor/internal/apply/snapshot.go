package apply

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// takeSnapshot captures a view of the state machine. A child actor writes it, while the applier
// applies further entries.
func (a *applier) takeSnapshot(ctx actor.Context, m *TakeSnapshot) error {
	meta := m.Meta
	if m.Applied != a.applied {
		return fmt.Errorf("raft: a snapshot at %d was asked for, and %d is applied", m.Applied,
			a.applied)
	}
	if a.isAhead() {
		ctx.Send(a.Member, &SnapshotDeferred{Index: meta.Index, Until: a.storedIndex})
		return nil
	}
	a.trials.abandon()
	start := time.Now()
	view, err := a.captureView()
	if err != nil {
		err = fmt.Errorf("raft: taking a snapshot of the machine at %d: %w", meta.Index, err)
		ctx.Send(a.Member, &SnapshotEnded{Meta: meta, Err: err})
		return nil
	}
	a.hashes.stall = time.Since(start)
	a.recordGap(a.applied)
	if meta.Index > a.applied { // the old group may have had commands at the skipped indices
		a.sessions.Suppressed.IdleFrom = 0
		a.jump = hooks.Bridge{IdleFrom: a.gap.Lo, From: a.applied, To: meta.Index}
	}
	a.markSnapshot(m.Saved)
	// A snapshot records only one version of the group. After a restore, older commands would reach
	// subscribers with the wrong version, so mark them as unavailable, like the compacted ones.
	a.sessions.Suppressed.DropBefore(max(m.First, a.versionFrom))
	header := session.EncodeHeader(a.sessions)
	writer := &snapshotWriterActor{
		create: a.CreateSnapshot, member: a.Member, meta: meta, idleFrom: a.jump.IdleFrom,
		header: header, view: view, isStopping: &a.isStopping,
		pacer:  newPacer(&a.Hub.Applied, a.IsSnapshotAwaited),
		tokens: tokensFor(a.System, a.machine),
	}
	if cut := a.machine.CutHistory; cut != nil {
		writer.awaitHistory = cut()
	}
	ctx.Spawn(a.ChildProps(a.Member, func() actor.Actor { return writer }))
	return nil
}

// captureView calls the state machine's Snapshot.
func (a *applier) captureView() (view machine.View, err error) {
	err = CallMachine("Snapshot", func() (err error) {
		if view, err = a.machine.Snapshot(); err == nil && view == nil {
			err = errors.New("the machine returned no snapshot")
		}
		return err
	})
	return view, err
}

// recordGap records the run of entries without commands, such as the entries of elections, at the
// end of a snapshot. A subscriber that has received the last command misses nothing if these
// entries are compacted, even after a restart.
func (a *applier) recordGap(snapshot node.Index) {
	gap := subscribe.Gap{Lo: a.lastCommand + 1, Hi: snapshot + 1}
	if gap.Lo <= a.gap.Hi { // no command has followed the last gap
		gap.Lo = a.gap.Lo
	}
	a.sessions.Suppressed.IdleFrom = 0
	if gap.Lo < gap.Hi {
		a.gap, a.sessions.Suppressed.IdleFrom = gap, gap.Lo
	}
}
