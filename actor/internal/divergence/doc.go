// Package divergence finds members whose state machines disagree.
//
// Raft gives all members the same log, but a state machine with a bug can compute different states
// from it. Members therefore exchange a checksum of the results of each block (a range of log
// entries), and hashes of their states. Checksums are cheap, but only hashes prove a divergence.
// The applier, the actor that runs the state machine, computes both.
//
// A member is "outvoted" if a majority of the voters agrees on a state that differs from the
// member's state. An outvoted member keeps its Raft vote, because its log is correct, but sends its
// state to no client and no peer.
//
// Package apply computes the hashes (statehash.go). An outvoted member also concerns
// /node/outvoted.go, /internal/member/belonging.go and /internal/group/verdict/outvoted.go.
//
// # Known gaps
//
//   - An outvoted member serves no snapshots, so peers can catch up only from its log. It keeps the
//     log until the disk is nearly full. With a store in memory, it keeps the log back to its
//     eighth-last snapshot. It reports REPLICATION_STALLED if a voter needs older entries, and no
//     correct member runs.
//   - If the results of two peers differ from the local results, DIVERGED can keep naming the peer
//     that agrees again, until the other peer agrees, too.
package divergence
