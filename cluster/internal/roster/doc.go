// Package roster is the replicated state of a cluster: its processes, their leases, and the owners
// of the shards. [Apply] changes a [State] by one [Command]. It is deterministic, and does no I/O.
//
// The state and the commands are stored, and members of different releases apply the same log.
// Their field names, the texts of the operations, [ShardOf] and the rules of placement must
// therefore never change. The golden tests pin them.
package roster
