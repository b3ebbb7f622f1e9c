// Command bench compares the speed of replicated logs on the host that it runs on: raftactor, the
// libraries that a user would pick instead, and floors, which are not Raft and show the limits of
// the hardware.
//
//	go run . -quick
//	go run . -workloads W2 -payload 16 -concurrency 64 -rounds 5
//
// This package reads the flags, and decides the order of the turns. The work is done below
// internal:
//
//   - workload: the tasks, and the form of their results
//   - contender, lineup: the interface with a package for each library, and the list of all
//   - turn: the measurement of one contender in one cell
//   - load, tally: the proposers, and the state machine that counts their commands
//   - report: the tables and the chart
//   - cloud: the model of cloud hardware
package main
