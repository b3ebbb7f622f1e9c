// Package session makes commands apply at most once (§6.3 of the Raft dissertation).
//
// A client opens a session with an entry of the log, and numbers its commands. Each member has a
// [Table] of the sessions with the results of their newest commands. The sessions are a function of
// the log alone: all members recognize the same duplicates, and evict the same sessions.
//
// The package also contains the encoding of commands in the log.
//
// # Design
//
// Every command in the log begins with a byte for its kind (command.go). Sessions thus need no
// further kind of entry in package node. A program that meets a kind of a newer release stops,
// instead of misreading the command and diverging.
//
// A command of an evicted session has no effect. But results are not in the log, and the next
// release of a program may compute larger or smaller ones. If their size evicted sessions, a replay
// would lose acknowledged commands, or apply rejected attempts. So sessions are evicted only by
// opening entries, which open a session and contain the limits for all sessions. When the results
// in the leader's own table exceed the limit, the leader appends an opening entry with a lower
// limit on the number of sessions (eviction.go). No client uses the session of that entry, and the
// next opening raises the limit again. All releases apply this entry alike.
//
// Up to release 0.5, the size of results did evict sessions. The last opening entry determines
// which rule applies, so old logs keep their effect, and a leader of 0.5 brings its rule back for
// all members.
//
// A member with a durable state machine may lack a result, and a state machine that applies batches
// returns its results late. For these state machines, the size of results counts under neither
// rule: the table drops it instead ([Table.DropsData]).
//
// An idle session loses its results after a day or two, and a backup contains none (oldresults.go).
// The session itself stays: an eviction by age would break programs that hold an idle session.
//
// # Known gaps
//
//   - A snapshot has no room for the age of a session, so the day begins again when a member
//     restores one. Only an entry of the log advances the time.
//   - A well-formed table in a snapshot takes the memory of its results, however small the
//     compressed file is. A limit would refuse the data of some program.
//   - A member exceeds the limit on results until it has applied the entry that evicts, and for as
//     long as its program has larger results than the leader's. Even then, one session holds at
//     most the limit or 64 MiB, whichever is more, plus one result.
package session
