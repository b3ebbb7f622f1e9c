// Package core contains the state that all components of a raft actor share: the configuration, the
// node, the storage, the clock, the logger and the reported problems.
//
// The loop in /actor/loop.go owns one [Member]. Each component, such as package diskspace or
// snapshots, points to that Member, and keeps all other state to itself. A field belongs in Member
// only if several packages need it. ARCHITECTURE.md calls the components outside shared/ the
// subjects of the raft actor.
//
// Three terms recur in these packages. A turn is one pass of the loop, which handles one batch of
// messages. The applier is the child actor that runs the state machine. The keeper manages a
// member's lifecycle from outside the raft actor: see [Member.Keeper].
package core
