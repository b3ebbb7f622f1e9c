package reenter

import "context"

// A Mover is a mailbox invoker that can hand its actor over to a different process, as the invoker
// of a durable grain does. During a handover, the messages of subscriptions must be held back, but
// pending callbacks must still run. Both reach the invoker as continuations of ReenterAfter, which
// it cannot tell apart. This package therefore calls these methods, in the actor's turns.
type Mover interface {
	// Handover returns nil unless a handover is holding back the messages of subscriptions. The
	// context ends when the handover stops doing so.
	Handover() context.Context
	// ExpectCallback announces a callback. done is called once, on any goroutine: when the callback
	// has run, or when its instance has ended.
	ExpectCallback() (done func())
	// ExpectEvents announces a subscription. done is called once, on any goroutine, at its end.
	ExpectEvents() (done func())
}

// announce returns a function that calls a callback, and then reports that to the instance's Mover.
func (i *Instance) announce[T any](callback func(T, error)) func(T, error) {
	done := i.mover.ExpectCallback()
	forget := context.AfterFunc(i.life, done)
	return func(result T, err error) {
		if forget() {
			defer done()
		}
		callback(result, err)
	}
}

// waitsForHandover reports whether a handover is holding the stream back. The stream resumes if the
// handover fails.
func (s *Stream) waitsForHandover() bool {
	i := s.instance
	if i.mover == nil {
		return false
	}
	handover := i.mover.Handover()
	if handover == nil {
		return false
	}
	w := i.await(s.beginRun)
	context.AfterFunc(handover, func() { s.resume(w) })
	return true
}
