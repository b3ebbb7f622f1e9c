package reenter

import "context"

// A Mover is a mailbox's invoker that hands its actor over to other processes, as that of a durable
// grain does. It has to hold events, and to wait for callbacks, but both reach it as continuations.
// So this package calls these methods, in the actor's turns.
type Mover interface {
	// Handover returns nil unless a handover holds events. The context ends with the handover.
	Handover() context.Context
	// ExpectCallback announces a callback. done is called once, on any goroutine: when the callback
	// has run, or when its instance has ended.
	ExpectCallback() (done func())
}

// announce returns a function that calls a callback, and then reports that to the instance's Mover.
func announce[T any](i *Instance, callback func(T, error)) func(T, error) {
	done := i.mover.ExpectCallback()
	forget := context.AfterFunc(i.life, done)
	return func(result T, err error) {
		if forget() {
			defer done()
		}
		callback(result, err)
	}
}

// waitsForHandover reports whether a handover holds the stream, which continues if that one fails.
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
