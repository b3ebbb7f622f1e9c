// Package hosting runs the ordinary grains of one process.
//
// The [Activator] owns the shards that the roster assigns to the process's lease (shards.go), and
// receives their requests. It starts an activation for each grain (activation.go), whose gate
// checks the lease before each message (gate.go). Shards move in batches (batches.go), and move.go
// decides which requests still run in a moving shard.
package hosting
