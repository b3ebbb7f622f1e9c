package durable

import "github.com/asynkron/protoactor-go/actor"

// A grain may have more reminders than one command can remove. So the batch of a turn that calls
// Delete has only a mark, and the next batches remove the reminders and then the mark. They come
// before those of all later turns. A host that finds a mark finishes this work before its first
// turn.

// deletionMark precedes the names in a deletedRow, which must not be empty.
const deletionMark = "="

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
func (h *host) beginDeletion(t *turn) {
	spared := []byte(deletionMark)
	for name := range t.reminders {
		spared = appendText(spared, name)
	}
	h.draft.put(deletedRow+t.grain.key(), string(spared))
	h.finishDeletion(t.grain.name, string(spared))
}

// finishDeletion removes the reminders that a mark does not spare. The caller holds mu.
func (h *host) finishDeletion(of name, mark string) {
	isSpared := map[string]bool{}
	for name, rest, ok := cutText(mark[len(deletionMark):]); ok; name, rest, ok = cutText(rest) {
		isSpared[name] = true
	}
	for _, name := range h.remindersOf(of) {
		if !isSpared[name] {
			h.draft.beginWrites()
			h.cancelReminder(of, name)
		}
	}
	h.draft.put(deletedRow+of.key(), "")
}

// finishDeletions finishes the work of an earlier host.
func (h *host) finishDeletions() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for {
		key, mark := h.draft.first(deletedRow, "")
		if key == "" {
			return
		}
		h.finishDeletion(nameIn(key[len(deletedRow):]), mark)
	}
}
