// Package reenter calls functions and delivers messages in the turns of an application's actor, as
// long as the instance of the actor that has requested them is alive.
//
// Proto.Actor's ReenterAfter is not enough, because it also calls an instance that a restart has
// discarded, or that has stopped.
//
// Each callback therefore belongs to one instance of an actor, and ends with that instance.
//
// An instance that has panicked gets nothing unless its supervisor resumes it (failure.go). No API
// of Proto.Actor shows a panic before the supervisor has decided, which may take minutes. A guard
// therefore wraps the invoker in the actor's mailbox (guard.go). The guard also withholds the
// poison pill of [Poison] from the actor until the callbacks have run. If the mailbox is not
// Proto.Actor's, the package sees only the panics in its own turns, and learns the rest from the
// actor's answer to a Touch.
//
// A callback should see the message, and the sender, of the turn that has requested it. In
// Proto.Actor's API only ReenterAfter can restore these, and with its future it costs more than the
// rest of a callback. The guard therefore runs the turns itself, and sets the context's private
// field for each message (wakeup.go). Only an actor without a guard, or with a decorated context,
// needs futures.
//
// The results of a series of commands arrive in order and in bursts, so their callbacks share one
// wake-up of the actor. The wake-up runs all of them when the first outcome arrives. A callback
// whose outcome is still missing then waits again, with a wake-up of its own.
package reenter
