package raft

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/retry"
)

// If a member stops with a command in flight, the sender does not learn whether the command was
// applied. Without a client session, a retry could apply the command twice. A graceful stop
// therefore drains the member first: the member rejects new commands, and finishes the accepted
// commands.
//
// Draining does not wait for commands with a session. Their clients can retry safely, and the waits
// would add up in a process that stops many groups.

// drainRequested asks the raft actor to reject all further commands. The actor sends true on isBusy
// if the stop still has to wait for a command.
type drainRequested struct{ isBusy chan<- bool }

func (drainRequested) IgnoreDeadLetterLogging() {}

// finishCommands polls with a backoff between these limits. It has to poll because the applier
// replies to clients directly, without notifying the raft actor.
const drainBackoffMin, drainBackoffMax = 200 * time.Microsecond, 2 * time.Millisecond

// finishCommands drains the member. It returns when no command is left to wait for, the member has
// stopped, or ctx is done. It runs on the caller's goroutine, as keeper.Started.FinishCommands.
func (r *raftActor) finishCommands(ctx context.Context) {
	reply := make(chan bool, 1)
	for range retry.Attempts(ctx, drainBackoffMin, drainBackoffMax) {
		if r.IsHalted.Load() {
			return
		}
		r.Mailbox.PostUserMessage(drainRequested{reply})
		select {
		case isBusy := <-reply:
			if !isBusy {
				return
			}
		case <-ctx.Done():
		}
	}
}
