// Package reenter calls functions and delivers messages in the turns of an application's actor, as
// long as the instance of the actor that has requested them is alive. A turn is the handling of one
// message or callback. An instance lasts from an actor's start to its next restart or stop.
//
// Proto.Actor's ReenterAfter is not enough, because it also calls an instance that a restart has
// discarded, or that has stopped.
//
// Each callback therefore belongs to one instance of an actor, and ends with that instance.
//
// An instance that has panicked gets nothing unless its supervisor resumes it (failure.go). No API
// of Proto.Actor shows a panic before the supervisor has decided, which may take minutes. This
// package therefore inserts a wrapper, the guard, between the actor's mailbox and the actor
// (guard.go). The guard also withholds the poison pill of [Poison] from the actor until the
// callbacks have run. A mailbox that is not Proto.Actor's cannot get a guard. The package then sees
// only the panics in its own turns, and detects that the actor was resumed by waiting for its
// answer to a Touch message.
//
// A callback should see the message, and the sender, of the turn that has requested it. In
// Proto.Actor's API only ReenterAfter can restore these, and with its future it costs more than the
// rest of a callback. The guard therefore runs the turns itself, and sets the context's private
// field for each message (wakeup.go). Only an actor without a guard, or with a decorated context,
// needs futures.
//
// The results of a series of commands arrive in order and in bursts, so their callbacks share one
// wake-up: one system message to the actor. It is sent when the first outcome arrives, and tries
// all callbacks. A callback whose outcome is still missing then waits again, with a wake-up of its
// own. The callbacks of reads share wake-ups in the same way, but keep no order.
package reenter
