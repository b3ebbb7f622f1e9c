// Package divergence finds members whose state machines disagree.
//
// Raft gives all members the same log, but a state machine with a bug can compute different states
// from it. Members therefore exchange checksums of their results, which are cheap, and hashes of
// their states, which are proof. A member whose state a majority contradicts is outvoted: it keeps
// its vote, because its log is right, but its state reaches no client and no other member.
//
// # Where to start
//
//   - Different results: results.go; the comparison of states that they start: hashrequests.go.
//   - Different states or skipped commands: states.go, /internal/engine/apply/statehash.go.
//   - An outvoted member: outvoted.go, /node/outvoted.go, /internal/member/belonging.go,
//     /internal/group/verdict/outvoted.go.
//
// # Known gaps
//
//   - An outvoted member serves no snapshots. It keeps its log until the disk is nearly full, or in
//     memory back to its eighth-last snapshot. It reports REPLICATION_STALLED if a voter needs
//     older entries, and no correct member runs.
package divergence
