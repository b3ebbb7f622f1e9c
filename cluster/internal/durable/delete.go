package durable

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
)

// A grain may have more reminders than one command can remove. So the batch of a turn that calls
// Delete has only a mark, and the next batches remove the reminders and then the mark. They come
// before those of all later turns. A leader that finds a mark finishes this work before its first
// turn.

// Delete adds the removal of the state and of all reminders to the turn.
func Delete(ctx actor.Context) {
	a := activationOf("Delete", ctx)
	if a.state != nil {
		a.must("Delete", a.state.Decode(nil))
	}
	a.write("")
	a.turn.hasDeleted, a.turn.reminders = true, nil
}

// beginDeletion follows the other writes of a turn. The caller holds mu.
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

// finishDeletions finishes the work of an earlier leader.
func (pl *partitionLeader) finishDeletions() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	for d, ok := pl.pending.FirstDeletion(); ok; d, ok = pl.pending.FirstDeletion() {
		pl.finishDeletion(d)
	}
}
