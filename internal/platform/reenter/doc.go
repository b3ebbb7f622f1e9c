// Package reenter calls functions and delivers messages in the turns of an application's actor, as
// long as the instance that has asked for them lives.
//
// Proto.Actor's ReenterAfter alone also calls an instance that a restart has discarded, or that has
// stopped.
//
// Each callback therefore belongs to one instance of an actor, and ends with that instance.
//
// An instance that has panicked gets nothing unless its supervisor resumes it (failure.go). No API
// of Proto.Actor shows a panic before the supervisor has decided, which may take minutes. So a
// guard wraps the invoker in the actor's mailbox (guard.go). It also keeps the pill of [Poison]
// from the actor until the callbacks have run. If the mailbox is not Proto.Actor's, the package
// sees only the panics in its own turns, and learns the rest from the actor's answer to a Touch.
//
// A callback should see the message, and the sender, of the turn that has asked for it. In
// Proto.Actor's API only ReenterAfter can restore these, and with its future it costs more than the
// rest of a callback. So the guard runs the turns itself, and sets the context's private field for
// each message (wakeup.go). Only an actor without a guard, or with a decorated context, needs
// futures.
//
// The results of a series of commands arrive in order and in runs, so their callbacks share a
// wake-up. It wakes them all when the first outcome is there. A callback whose outcome is still
// missing then waits again, for a wake-up of its own.
package reenter
