package group

import (
	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/async"
)

// A Receiver is a process that calls a function with each message, on the sender's goroutine.
type Receiver func(message proto.Message, sender *actor.PID)

var _ async.DirectProcess = Receiver(nil)

// SendUserMessage implements [actor.Process].
func (r Receiver) SendUserMessage(_ *actor.PID, posted any) {
	_, content, sender := actor.UnwrapEnvelope(posted)
	if message, ok := content.(proto.Message); ok {
		r(message, sender)
	}
}

// SendSystemMessage implements [actor.Process]. It does nothing.
func (Receiver) SendSystemMessage(*actor.PID, any) {}

// Stop implements [actor.Process]. It does nothing.
func (Receiver) Stop(*actor.PID) {}

// IsDirect implements [async.DirectProcess]: the function must not block.
func (Receiver) IsDirect() {}
