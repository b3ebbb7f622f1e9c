// Package reenter calls functions and delivers messages in the turns of an application's actor, as
// long as the instance that has asked for them lives.
//
// Proto.Actor's ReenterAfter alone also calls an instance that a restart has discarded, or that has
// stopped.
package reenter
