// Package health builds a member's status with its problems, and decides whether the member is fit
// to lead.
//
// An operator needs the status most while the raft actor hangs. The actor therefore publishes a
// copy of the node's status in each turn, and any goroutine can complete that copy with current
// measurements.
//
// # Fitness to lead
//
// Whether a member is fit to lead depends on measured times, which the deterministic node must not
// read. The raft actor judges the fitness (fitness.go), and the node only compares it with that of
// the other members. Since no higher layer takes part, a member from raft.Spawn behaves like one
// from raftactor.Open.
//
// A member whose fault comes and goes looks healthy in between, and each try as the leader would
// cost two elections. Stalls, freezes and outages therefore put it on probation (probation.go).
//
// A member whose state a majority contradicts is unfit, too. It keeps its vote, because its log is
// right, but lets its state reach no client and no other member (package divergence).
//
// A disk that is only slow needs no rule. The machine gets an entry as soon as a majority has
// stored it, whether or not this member has. After a crash, the member gets the entry again from
// its leader. That would leave a durable machine ahead of its log, so such a machine waits for the
// member's disk. A snapshot also enters the log only after its entries (package snapshots).
//
// # Where to start
//
//   - A field of the status: status.go if it comes from the node, otherwise statusreport.go.
//   - The problems that follow from a status: diagnose.go. Other packages report their own problems
//     to core.Problems.
//   - Which problem is the effect of which: causes.go, and package raftstatus for reports.
//   - Whether the member is fit to lead: fitness.go, probation.go.
//
// # Known gaps
//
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
//   - No member reports DISK_MISSING if all processes lose Dir at the same time, or if the peers
//     run release 0.6.
package health
