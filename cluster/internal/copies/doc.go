// Package copies decides which processes have the partitions of durable grains, and moves them.
//
// The cluster's raft group has a [Catalog]. Each process that can hold copies enters itself there
// as a [Site], and the leader of each partition enters its voters. One site compares these with
// the wanted holders, and changes the holders of a few partitions (plan.go). The rest follows
// without a coordinator (keeper.go):
//
//  1. A holder without a member joins the partition, and becomes a voter when it has caught up.
//  2. The partition's leader removes a member that is no holder, if three good copies remain. If
//     that member is away, this comes before the vote of the new holder.
//  3. The removed member deletes its data.
//
// A deployment discards the directory of each process that it stops, and goes on when the next new
// process is ready. So a process that stops moves its copies away if it can (leave.go), and a new
// process takes the copies of those that are away, and is ready only then (newcomer.go).
//
// No data depends on the catalog. The cluster's group may be founded again, empty: the sites and
// the leaders then enter themselves again, and the voters become the holders. Only the founding of
// the partitions must not be repeated, so it needs all founders, and no site that has seen data.
package copies
