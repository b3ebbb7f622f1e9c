// Package lease gives a process the right to run grains, for a limited time.
//
// The [Renewer] of each member acquires a [Lease] from the cluster's group, and extends it after
// each linearizable read that shows no suspicion. The leader's [Expirer] suspects a silent process,
// and ends its lease once the suspicion has lasted for the lease's duration. By then, the process
// has stopped starting messages, so its shards can move.
package lease
