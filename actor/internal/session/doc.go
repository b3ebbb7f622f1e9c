// Package session makes commands apply at most once (§6.3 of the Raft dissertation).
//
// A client opens a session with an entry of the log, and numbers its commands. Each member has a
// [Table] of the sessions with the results of their newest commands. The table is a function of the
// log alone: all members recognize the same duplicates, and evict the same sessions.
//
// The package also has the encoding of commands in the log.
//
// # Design
//
// Every command in the log begins with a byte for its kind (command.go). Sessions thus need no
// further kind of entry in package node. A program that meets a kind of a newer release stops,
// instead of misreading the command and diverging.
//
// The size of the stored results normally counts for the eviction of sessions. But a member with a
// durable machine may lack a result, and one that applies batches gets the results too late. All
// members must still evict the same sessions. With these machines, results therefore evict no
// session: the table drops their data instead ([Table.DropsData]).
package session
