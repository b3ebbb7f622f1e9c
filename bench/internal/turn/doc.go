// Package turn measures one contender in one cell: it starts the replicas, sends the load, checks
// that no replica lacks an acknowledged command, and stops them.
//
// [Run] takes each turn in a process of its own, so that contenders share no heap, a crash fails
// only one turn, and leaked resources end with it. Workloads with three processes start further
// ones for the replicas. All these processes are this program, which therefore begins with [Serve].
package turn
