// Package applyqueue connects the raft actor to the applier, the child actor that runs the state
// machine. A [Queue] spawns the applier and reports its progress. It collects the applier's work
// during a turn (one pass of the raft actor's loop), and sends the work in one message.
//
// A durable state machine must never be ahead of the log, even after a crash. The state machine
// therefore restores a received snapshot only after the sync that records the snapshot in the log.
package applyqueue
