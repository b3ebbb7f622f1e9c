package durable

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
)

// A State is the variable that a grain keeps. The encoding of its zero value is empty.
type State interface {
	Encode() ([]byte, error)
	// Decode replaces the value.
	Decode([]byte) error
	// Verify returns an error if Decode would fail. It does not change the value.
	Verify([]byte) error
}

// A misuse is the value of a panic that discards a turn, and needs no stack.
type misuse struct{ error }

func newMisuse(operation string, err error) misuse {
	return misuse{fmt.Errorf("raftcluster.%s: %w", operation, err)}
}

// must panics if an operation of this file has failed. The turn is then discarded, also if the
// program recovers.
func (a *activation) must(operation string, err error) {
	if err != nil {
		failure := newMisuse(operation, err)
		a.turn.failure = failure.error
		panic(failure)
	}
}

// activationOf returns the activation that has a turn.
func activationOf(operation string, ctx actor.Context) *activation {
	a, _ := ctx.Get(activationID).(*activation)
	if a == nil {
		panic(newMisuse(operation,
			errors.New("this actor is no durable grain: add its kind to Options.Durable")))
	}
	if a.turn == nil {
		panic(newMisuse(operation,
			errors.New("the grain has no turn: it stops, or this is another goroutine")))
	}
	return a
}

// Keep loads a state, which is saved at the end of each turn from now on.
func Keep(ctx actor.Context, state State) {
	a := activationOf("Keep", ctx)
	if a.state != nil {
		a.must("Keep", errors.New("the grain keeps a state already: put all data into one struct"))
	}
	a.host.mu.Lock()
	saved := a.host.draft.get(stateRow + a.grain.key())
	a.host.mu.Unlock()
	if a.turn.hasDeleted {
		saved = ""
	}
	a.must("Keep", state.Decode([]byte(saved)))
	a.state, a.saved = state, saved
}

// save adds the state to the turn if it has changed.
func (a *activation) save() error {
	if a.state == nil {
		if a.turn.letter != nil {
			a.host.service.warnOfNoState(a.grain.kind)
		}
		return nil
	}
	data, err := a.state.Encode()
	if err == nil && string(data) == a.saved {
		return nil
	}
	if err == nil && len(data) <= turnBytesMax { // otherwise the turn is too large
		err = a.state.Verify(data)
	}
	if err != nil {
		return fmt.Errorf("saving the state: %w", err)
	}
	a.write(string(data))
	return nil
}

func (a *activation) write(state string) {
	key := stateRow + a.grain.key()
	a.saved = state
	a.turn.add(len(key)+len(state)+rowOverheadBytes, func() { a.host.draft.put(key, state) })
}

// Tell adds a message for another grain to the turn.
func Tell(ctx actor.Context, kind, identity string, message proto.Message) {
	a := activationOf("Tell", ctx)
	h := a.host
	if !h.service.HasKind(kind) {
		a.must("Tell",
			fmt.Errorf("no member has the durable kind %q: add it to Options.Durable", kind))
	}
	letter, err := newLetter(name{kind, identity}, message)
	a.must("Tell", err)
	h.mu.Lock()
	err = h.checkOutbox(letter)
	h.mu.Unlock()
	a.must("Tell", err)
	rowsBytes := proto.Size(letter) + len(kind) + len(identity) + letterRowsBytes
	a.turn.add(rowsBytes, func() { h.post(letter) })
}

// Remind adds a reminder to the turn. A nil message only cancels the one of this name.
func Remind(ctx actor.Context, reminder string, after time.Duration, message proto.Message) {
	a := activationOf("Remind", ctx)
	if reminder == "" {
		a.must("Remind", errors.New("the reminder has no name"))
	}
	a.must("Remind", checkName("name", reminder))
	a.cancel(reminder)
	if message == nil || !message.ProtoReflect().IsValid() {
		return
	}
	letter, err := newLetter(a.grain.name, message)
	a.must("Remind", err)
	letter.Reminder = reminder
	a.turn.reminded = append(a.turn.reminded, reminder)
	bytes := proto.Size(letter) + 3*a.keyBytes(reminder) + letterRowsBytes
	a.turn.add(bytes, func() { a.host.enqueue(letter, after) })
}

func (a *activation) cancel(reminder string) {
	bytes := 2*a.keyBytes(reminder) + letterRowsBytes
	a.turn.add(bytes, func() { a.host.cancelReminder(a.grain.name, reminder) })
}

// keyBytes returns the size of the names in the key of a reminder.
func (a *activation) keyBytes(reminder string) int {
	return len(a.grain.kind) + len(a.grain.identity) + len(reminder)
}

// Delete adds the removal of the state and of all reminders to the turn.
func Delete(ctx actor.Context) {
	a := activationOf("Delete", ctx)
	a.host.mu.Lock()
	reminders := a.host.remindersOf(a.grain.name)
	a.host.mu.Unlock()
	for _, reminder := range append(reminders, a.turn.reminded...) {
		a.cancel(reminder)
	}
	if a.state != nil {
		a.must("Delete", a.state.Decode(nil))
	}
	a.write("")
	a.turn.hasDeleted = true
}
