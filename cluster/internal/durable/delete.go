package durable

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
)

// A grain may have more reminders than one command can remove. So a turn that calls Delete stores a
// deletion record in its own batch. The removal of the reminders, and then of the record, may
// extend into further batches, but precedes the writes of all later turns. A new leader that finds
// a deletion record finishes the work before its first turn.

// Delete adds the removal of the state and of all reminders to the turn.
func Delete(ctx actor.Context) {
	a := activationOf("Delete", ctx)
	if a.state != nil {
		a.must("Delete", a.state.Decode(nil))
	}
	a.write("")
	a.turn.hasDeleted, a.turn.reminders = true, nil
}

// beginDeletion stores a deletion record, and removes the grain's reminders. Call it after the
// turn's other writes, with mu held.
func (pl *partitionLeader) beginDeletion(t *turn) {
	d := store.Deletion{Grain: t.grain.Name, Spared: slices.Collect(maps.Keys(t.reminders))}
	pl.pending.BeginDeletion(d)
	pl.finishDeletion(d)
}

// finishDeletion removes the reminders that a deletion does not spare. The caller holds mu.
func (pl *partitionLeader) finishDeletion(d store.Deletion) {
	slices.Sort(d.Spared)
	for _, name := range pl.pending.Reminders(d.Grain) {
		if _, isSpared := slices.BinarySearch(d.Spared, name); !isSpared {
			pl.pending.BeginWrites()
			pl.cancelReminder(d.Grain, name)
		}
	}
	pl.pending.EndDeletion(d.Grain)
}

// finishDeletions completes the deletions that an earlier leader has left unfinished.
func (pl *partitionLeader) finishDeletions() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	for d, ok := pl.pending.FirstDeletion(); ok; d, ok = pl.pending.FirstDeletion() {
		pl.finishDeletion(d)
	}
}
