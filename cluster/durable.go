package raftcluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/durable"
)

// Keep makes a variable the state of a durable grain, whose kind is in [Options].Durable. Call it
// once, in Init or for actor.Started. It loads the state, or sets it to zero for a new grain. A
// grain without a state passes new(struct{}), because a turn without Keep is discarded.
//
// Only that variable is saved. A turn is discarded if it changes a different one instead, because
// the grain has replaced its pointer, or has passed a copy, as a method with a value receiver does.
//
// Each grain needs its own variable, and its own copy of each map, slice or pointer that it
// changes. Keep fails if a different active grain keeps the variable. A pool may reuse the variable
// from Terminate or actor.Stopping on.
//
// From then on, the state is saved after each turn that changes it, in one commit with the reply
// and with the effects of [Tell] and [Remind]. The reply is sent after that commit. A panic
// discards all of these, and the next message finds the saved state. Changes while the grain stops
// are not saved.
//
// The state is a protobuf message, or has any type that a raftactor.Value can have. It is written
// whole, and one turn may write 512 KiB in total. A zero state is not stored, and neither are the
// empty maps and slices that Init makes. Any other data that Init sets is saved. A turn is
// discarded if the state would come back changed, as with a MarshalJSON that forgets a field.
//
// Call Keep and the other functions that take a grain's context only on the grain's goroutine. They
// panic after an error, which discards the turn with the error's text.
func Keep[S any](ctx actor.Context, state *S) { durable.Keep(ctx, &keptState[S]{value: state}) }

// CheckState returns an error with a remedy if [Keep] cannot save a state of the type S. Call it
// when the program starts. Otherwise the error appears only when the first grain runs.
func CheckState[S any]() error {
	if err := new(keptState[S]).Check(); err != nil {
		return fmt.Errorf("raftcluster: %w", err)
	}
	return nil
}

// Tell sends a message to a durable grain when the current turn commits. The message takes effect
// once, even after an outage.
//
// The messages from one grain to another keep their order, unless one fails. A failing message is
// retried later, until it succeeds or [Provider.DropMessage] drops it. If the receiver cannot
// start, its messages wait in their order.
func Tell(ctx actor.Context, kind, identity string, message proto.Message) {
	durable.Tell(ctx, kind, identity, message)
}

// Remind sends this durable grain a message after a delay, even if the grain has stopped or the
// cluster was down. The message takes effect once. The reminder replaces the grain's reminder of
// the same name, and a nil message cancels that reminder. In the grain's start, a reminder that is
// already due is not replaced, and is still delivered.
//
// The turn of a reminder sees only committed state, so it is the place for calls to other services.
func Remind(ctx actor.Context, name string, after time.Duration, message proto.Message) {
	durable.Remind(ctx, name, after, message)
}

// A Reminder is a message that a durable grain has arranged to get later.
type Reminder struct {
	// Name is unique within the grain.
	Name string
	// At is the instant at which the reminder is due. With a Period, it is the first tick, and zero
	// means one period from now.
	At time.Time
	// Period, unless it is zero, repeats the reminder at each multiple of Period after At, however
	// long its turns take. Ticks that are missed during an outage or a long turn arrive as one.
	Period time.Duration
	// Message is nil to cancel the reminder.
	Message proto.Message
}

// SetReminder is like [Remind], but takes an instant or a period. An instant in the past is due at
// once. The ticks of a period that are more than a second in the past are skipped.
//
// A grain may set the same periodic reminder at each start. The ticks then keep their times if At
// is zero, time.Now(), or the time of one of the ticks. A tick that is already due still arrives,
// unless the start changes the period. In that case the new reminder arrives in its place.
//
// If the first tick of a periodic reminder is still to come, setting an earlier At brings it
// forward. An At of time.Now() does so only outside the grain's start, and only if the first tick
// was more than one period away.
func SetReminder(ctx actor.Context, r Reminder) { durable.SetReminder(ctx, durable.Reminder(r)) }

// Reminders returns the reminders of this durable grain, sorted by name, including the changes of
// the current turn. At is the next time at which each is due. A message whose type the program
// lacks is an *anypb.Any.
func Reminders(ctx actor.Context) (all []Reminder) {
	for _, r := range durable.Reminders(ctx) {
		all = append(all, Reminder(r))
	}
	return all
}

// A Delivery describes the message that a durable grain handles.
type Delivery struct {
	// Reminder is the name of a reminder, and empty for any other message.
	Reminder string
	// Attempt is 1, plus the number of this message's turns that were discarded. It does not count
	// a turn that was lost with its process, so the first attempt may run twice.
	Attempt int
}

// DeliveryOf describes the message of the current turn.
func DeliveryOf(ctx actor.Context) (d Delivery) {
	d.Reminder, d.Attempt = durable.Delivery(ctx)
	return d
}

// Delete sets the state of this durable grain to zero, cancels all its reminders, and stops it when
// the current turn commits. Any later message starts a new grain, even a message that was already
// waiting.
func Delete(ctx actor.Context) { durable.Delete(ctx) }
