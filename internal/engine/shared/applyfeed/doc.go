// Package applyfeed is the raft actor's side of the applier. It spawns the applier, sends it the
// work of each turn in one message, and reports its progress.
//
// A durable machine must never be ahead of the log, even after a crash. The machine therefore
// restores a received snapshot only after the sync that records the snapshot in the log.
package applyfeed
