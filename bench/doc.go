// Command bench shows, on the machine that it runs on, how fast replicated logs are: raftactor, the
// libraries that a user would pick instead, and floors that are not Raft and say what the hardware
// leaves to any of them.
//
//	go run . -quick
//	go run . -workloads W2 -payload 16 -concurrency 64 -rounds 5
//
// Read the files in this order:
//
//   - floor_mem.go, floor_wal.go, intake.go: the floors
//   - contender.go: the interface, which ours.go, etcd.go and others implement
//   - tally.go, check.go: the state machine, and its comparison with the acknowledged commands
//   - load.go, actors.go: the proposers, as goroutines or as an actor
//   - turn.go, pipe.go, child.go: one contender's turn, in a process of its own
//   - failover.go: a turn in which the leader's process ends
//   - snapshots.go: a turn with a large state
//   - groups.go, groups_host.go: a turn with many groups
//   - state.go, kv.go, program.go: turns of contenders that are programs of their own
//   - driver.go: the order of the turns
//   - model.go, internal/cloud: the model of cloud hardware
//   - stats.go, metrics.go, table.go, sheet.go, markdown.go, chart.go: the report
package main
