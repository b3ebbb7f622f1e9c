package raftcluster

import (
	"bytes"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor"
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
// Keep, Tell, Remind and Delete panic after an error, and so fail the message with its text. Only
// the grain's own goroutine calls them.
func Keep[S any](ctx actor.Context, state *S) { durable.Keep(ctx, &keptState[S]{value: state}) }

// Tell sends a message to a durable grain when the present message is committed. It has its effect
// there once, after any outage. The messages from one grain to another keep their order, except
// that one which fails is tried again later, until it succeeds or [Provider.DropMessage] drops it.
func Tell(ctx actor.Context, kind, identity string, message proto.Message) {
	durable.Tell(ctx, kind, identity, message)
}

// Remind has this durable grain get a message after a time, also if the grain has stopped or the
// cluster was down. It has its effect once, as one of [Tell] has. It replaces the grain's reminder
// of the same name, and a nil message only cancels that.
func Remind(ctx actor.Context, name string, after time.Duration, message proto.Message) {
	durable.Remind(ctx, name, after, message)
}

// Delete sets the state of this durable grain to zero, and cancels all its reminders, with the
// commit of the present message. Later messages find a new grain.
func Delete(ctx actor.Context) { durable.Delete(ctx) }

// A keptState implements [durable.State].
type keptState[S any] struct {
	value *S
	// zero is the encoding of the zero value, after Decode.
	zero []byte
}

func (s *keptState[S]) Encode() ([]byte, error) {
	data, err := raftactor.MarshalState(s.value)
	if bytes.Equal(data, s.zero) {
		data = nil
	}
	return data, err
}

func (s *keptState[S]) Decode(data []byte) (err error) {
	*s.value = *new(S)
	if s.zero, err = raftactor.MarshalState(s.value); err != nil || len(data) == 0 {
		return err
	}
	return raftactor.UnmarshalState(data, s.value)
}

func (s *keptState[S]) Verify(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	return raftactor.UnmarshalState(data, new(S))
}
