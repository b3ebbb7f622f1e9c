// Package askqueue keeps the commands that a client has accepted, and cannot send yet.
//
// A goroutine that proposes faster than its group commits is made to wait. An actor must not wait,
// so its commands wait in its place, in the [Queue] of its client. Each command is then applied, or
// its failure is reported: to its callback, or else through [Failures].
//
//	Ask ─> upgrade ───────────────> line ─────────────> the client's commands in flight
//	       commands that need a     in FIFO order,
//	       newer version, and the   until there is room
//	       later ones of the sender
//
// A command that need not wait passes both stages on its caller's goroutine, without a lock.
//
// Before its client closes, [Queue.Finish] waits for the accepted commands. asker.go says which of
// them may outlast their timeout then, and allowance.go how long clients wait without a quorum.
//
// The client has one order for all commands in flight, because a leader then tracks one number for
// each client. A command that the group refuses for its version would hold up all later ones there.
// With [Queue.OrderPerSender], such a command does not enter that order until the group's status
// has the version. It has not been sent until then, so its outcome is never in doubt.
package askqueue
