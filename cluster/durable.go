package raftcluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/durable"
)

// Keep makes a variable the state of a durable grain, whose kind is in [Options].Durable. Call it
// once, in Init or for actor.Started. It loads the state, or sets it to zero for a new grain.
//
// From then on, the state is saved after each message that changes it, in one commit with the
// response and with the effects of [Tell] and [Remind]. The response leaves after that commit. A
// panic discards all of them, and the next message finds the saved state. Changes while the grain
// stops are not saved.
//
// The state is a protobuf message, or has any type that a raftactor.Value can have. It is written
// whole, and a message may write 512 KiB in all. A state of zero takes no room.
//
// Keep and the other functions that take a grain's context panic after an error, and so fail the
// message with its text. Only the grain's own goroutine calls them.
func Keep[S any](ctx actor.Context, state *S) { durable.Keep(ctx, &keptState[S]{value: state}) }

// CheckState returns an error with a remedy if [Keep] cannot save a state of the type S. A program
// calls it at its start, because the cluster learns the type only when the first grain runs.
func CheckState[S any]() error {
	if err := new(keptState[S]).Check(); err != nil {
		return fmt.Errorf("raftcluster: %w", err)
	}
	return nil
}

// Tell sends a message to a durable grain when the present message is committed. It has its effect
// there once, after any outage. The messages from one grain to another keep their order, except
// that one which fails is tried again later, until it succeeds or [Provider.DropMessage] drops it.
func Tell(ctx actor.Context, kind, identity string, message proto.Message) {
	durable.Tell(ctx, kind, identity, message)
}

// Remind has this durable grain get a message after a time, also if the grain has stopped or the
// cluster was down. It has its effect once, as one of [Tell] has. It replaces the grain's reminder
// of the same name, and a nil message only cancels that. In the grain's start, a reminder that is
// due already is not replaced: it arrives instead.
//
// The turn of a reminder sees only committed state, so it is the place for calls to the outside.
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
	// Period, unless it is zero, repeats the reminder at each multiple of it after At, however long
	// its turns take. The ticks that are missed during an outage or a long turn arrive as one.
	Period time.Duration
	// Message is nil to cancel the reminder.
	Message proto.Message
}

// SetReminder is [Remind] for an instant, or with a period. An instant that is over is due at once,
// but the ticks of a period that are over by more than a second are skipped. Setting the same
// period again keeps the times of the ticks, if At is zero, time.Now() or one of those ticks. So a
// grain may do that in each start. Outside of a start, time.Now() begins a period at once whose
// first tick was more than one period away.
func SetReminder(ctx actor.Context, r Reminder) { durable.SetReminder(ctx, durable.Reminder(r)) }

// Reminders returns the reminders of this durable grain in the order of their names, with the
// changes of the present turn. At is the next time at which each is due. A message whose type the
// program lacks is an *anypb.Any.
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

// DeliveryOf describes the message of the present turn.
func DeliveryOf(ctx actor.Context) (d Delivery) {
	d.Reminder, d.Attempt = durable.Delivery(ctx)
	return d
}

// Delete sets the state of this durable grain to zero, and cancels all its reminders, with the
// commit of the present message. Later messages find a new grain.
func Delete(ctx actor.Context) { durable.Delete(ctx) }
