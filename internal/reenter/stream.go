package reenter

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// A Stream delivers messages to an instance, one at a time. They do not wait in the actor's mailbox.
// So they neither fill a bounded one, nor reach the next instance.
type Stream struct {
	instance *Instance
	ctx      context.Context
	// next has the continuation for the next message, when the actor has handled the last one.
	next chan continuation
	// message and hasPanicked pass between the sender and the actor, along with the continuation.
	message     any
	hasPanicked bool
}

// Stream returns a stream that ends with ctx, which must end with the instance.
func (i *Instance) Stream(ctx context.Context) *Stream {
	s := &Stream{instance: i, ctx: ctx, next: make(chan continuation, 1)}
	s.arm()
	context.AfterFunc(ctx, s.disarm)
	return s
}

// Send delivers a message, and waits until the actor has handled it. It reports whether the stream
// continues. One goroutine calls it, outside the actor's turns.
func (s *Stream) Send(message any) bool {
	c, ok := s.take()
	if !ok {
		return false
	}
	s.message = message
	c.complete()
	if c, ok = s.take(); ok {
		s.put(c)
	}
	if ok && s.hasPanicked {
		s.awaitSupervisor()
	}
	return s.ctx.Err() == nil
}

// awaitSupervisor waits until an actor that has panicked takes messages from its mailbox again.
// Continuations do not wait for that.
func (s *Stream) awaitSupervisor() {
	i := s.instance
	for s.ctx.Err() == nil {
		future := actor.NewFuture(i.ctx.ActorSystem(), time.Second)
		touch := &actor.MessageEnvelope{Message: &actor.Touch{}, Sender: future.PID()}
		if i.process.SendUserMessage(i.ctx.Self(), touch); future.Wait() == nil {
			return
		}
	}
}

// deliver runs in a turn of the actor.
func (s *Stream) deliver() {
	if s.ctx.Err() != nil {
		return
	}
	message := s.message
	s.message, s.hasPanicked = nil, true
	defer s.arm()
	// A decorated context does not lead to the middleware and the receive timeout.
	if invoker, ok := s.instance.ctx.(actor.MessageInvoker); ok {
		invoker.InvokeUserMessage(message)
	} else {
		s.instance.ctx.Receive(actor.WrapEnvelope(message))
	}
	s.hasPanicked = false
}

func (s *Stream) arm() { s.put(s.instance.await(s.deliver)) }

func (s *Stream) put(c continuation) {
	if s.next <- c; s.ctx.Err() != nil {
		s.disarm()
	}
}

func (s *Stream) take() (c continuation, ok bool) {
	select {
	case c = <-s.next:
		return c, true
	case <-s.ctx.Done():
		return c, false
	}
}

// disarm removes a continuation that is not needed any more from the actor system.
func (s *Stream) disarm() {
	select {
	case c := <-s.next:
		s.instance.ctx.ActorSystem().ProcessRegistry.Remove(c.pid)
	default:
	}
}
