// Package driver is the raft actor. A node decides what a member does, but has no clock, no disk
// and no network. The raft actor turns messages and ticks into the node's events, and executes the
// node's actions. [Spawn] starts one; package raft documents it for users.
//
// The struct raftActor has only the lifecycle, the order of a turn, and the switches over messages
// and actions. The rest of its state is divided among smaller structs, its parts. All parts share
// the core in ../shared/core/member.go. The function wire in raftactor.go lists what else each part gets.
//
// This package does not import the client. The two meet only in the types of package request, and
// in the messages of raftpb.
//
// # Where to start
//
// A path that begins with a slash starts at the root of the repository.
//
//   - The path of a proposal: turn.go, ../dispatch/intake.go, ../dispatch/route.go, ../dispatch/execute.go, perform.go, ../shared/applyfeed/feed.go.
//   - Limits on requests: ../dispatch/admission.go and package mailbox; on uncommitted entries:
//     /node/propose.go.
//   - The status and its problems: ../health/status.go, ../health/diagnose.go, ../shared/core/problems.go; which problem is the effect
//     of another: ../health/causes.go, and package raftstatus for reports.
//   - Events and log records: notices.go; metrics: package stats.
//   - States or skipped commands that differ between members: ../divergence/states.go,
//     ../apply/statehash.go.
//   - Results that differ: ../divergence/results.go; the comparison of states that they start: ../divergence/hashrequests.go.
//   - A member whose state a majority contradicts: ../divergence/outvoted.go, /node/outvoted.go,
//     /internal/member/belonging.go, /internal/group/verdict/outvoted.go.
//   - A full disk: ../diskspace/tracker.go, /node/fullfollowers.go, /persist/logroom.go,
//     /persist/snapshotroom.go; a backup from it: ../snapshots/backupstream.go.
//   - Reads that wait for the group's ID: ../health/begunempty.go.
//   - A graceful stop: closing.go, /internal/member/close.go.
//   - Local reads: ../dispatch/localreads.go, /internal/value/localread.go.
//   - A field of the configuration: /actor/config.go; its default and its check: package config.
//   - The end of streams at a removed member: ../health/membership/exclusion.go.
//   - Ticks after the process was suspended: handleTicks in turn.go, and ../ticker/counter.go.
//   - Applying commands, durable machines and batches: package apply; which entries the machine
//     gets, and how many: /node/apply.go.
//
// # Turns and timers
//
// A sync and a message to each peer cost too much to spend them on a single proposal. The raft
// actor therefore handles all messages that have arrived in one turn (turn.go). Under load, one
// sync and one message per peer serve many proposals. A leader also keeps the proposals of several
// turns for one batch, until that has its target size (../dispatch/batcher.go, ../dispatch/collect.go).
//
// Each actor system has its own timer (package ticker). A timer for the whole process would cross
// the bubbles of testing/synctest, in which tests run actor systems in fake time.
//
// # Known gaps
//
//   - The first plain command that a follower forwards to a leader can get an unknown outcome if
//     that leader closes within the same round trip, because only a leader that has had such
//     commands waits for its followers.
//   - A plain subscription gets the group ID zero, which stands for an unknown one, in its start
//     from an index at a new group, and in the old commands at a new member.
//   - If the leader's raft actor hangs while the connections of its process work, the others
//     replace it only after up to 8.5 s.
//   - If the leader's state machine hangs and all other disks are slow, the leader is replaced only
//     after a dozen or more fsyncs of those disks.
//   - Commands that have waited for a voter to catch up may take seconds on its link. The leader
//     reports REPLICATION_STALLED until it has committed them.
//   - Only the leader measures round trips, and a new leader needs about ten seconds for that. So
//     no status shows a slow route between two followers, or whose link is slow if most voters are
//     far from the leader. Unless a quorum is close together, any leader change may then stop the
//     group. If the followers are close to each other, stopping the leader's process helps, and
//     otherwise a longer ElectionTimeout.
//   - On a link of a few KB/s, or with a delay of 750 ms, a member can be ready while its requests
//     time out.
//   - No status shows a hanging disk until the group writes. A backup at that member waits until
//     its context ends.
//   - A member that crashes and starts again without a quorum may not know that its last commands
//     are committed. It waits three election timeouts for a leader, and its local reads then miss
//     these commands.
//   - A plain Subscribe from now on can deliver older commands at a founder's first start, and at a
//     member that has not caught up three election timeouts after its start.
//   - A snapshot of release 0.6 or earlier may end with an entry that is no command. After a
//     restart, a subscriber that has the last command can then get ErrCompacted.
//   - An outvoted member serves no snapshots. It keeps its log until the disk is nearly full, or in
//     memory back to its eighth-last snapshot. It reports REPLICATION_STALLED if a voter needs
//     older entries, and no correct member runs.
//   - No member reports DISK_MISSING if all processes lose Dir at the same time, or if the peers
//     run release 0.6.
package driver
