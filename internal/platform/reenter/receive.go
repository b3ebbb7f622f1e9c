package reenter

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/private"
)

// receive passes a message of a stream to the actor.
//
// A decorator or a generated grain wraps the context, and delivering through a wrapper bypasses
// both the receiver middleware and the receive timeout. Existing programs may rely on the
// middleware not seeing these messages. But a busy actor must not count as idle, so receive does
// for the timeout what Proto.Actor does: it stops the timer during the turn, and starts it again
// afterwards.
func (i *Instance) receive(message any) {
	if invoker, ok := i.ctx.(actor.MessageInvoker); ok {
		invoker.InvokeUserMessage(message)
		return
	}
	if _, isQuiet := message.(actor.NotInfluenceReceiveTimeout); !isQuiet {
		i.inner.stopReceiveTimer()
		defer i.inner.restartReceiveTimer()
	}
	i.ctx.Receive(actor.WrapEnvelope(message))
}

// stopReceiveTimer stops the timer, but leaves the timeout set, because the actor may read, change
// or cancel it.
func (c innerContext) stopReceiveTimer() {
	if c.ReceiveTimeout() <= 0 || !c.fields.IsValid() {
		return
	}
	extras := structIn(c.fields.FieldByName("extras"))
	if !extras.CanAddr() {
		return
	}
	timer := private.Field[*time.Timer](extras, "receiveTimeoutTimer")
	if timer == nil {
		return
	}
	if running := *timer; running != nil { // a timer that fires clears the field
		running.Stop()
	}
}

func (c innerContext) restartReceiveTimer() {
	if timeout := c.ReceiveTimeout(); timeout > 0 {
		c.CancelReceiveTimeout() // SetReceiveTimeout ignores an unchanged timeout
		c.SetReceiveTimeout(timeout)
	}
}
