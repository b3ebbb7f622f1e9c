package raft

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/async"
)

// A member that stops cannot know whether its commands in flight will be applied, and the sender of
// a command without a client session cannot retry safely. A graceful stop therefore drains the
// member first: the member rejects new commands, and finishes the accepted commands. Draining does
// not wait for commands with a session, because their clients retry them, and because the waits of
// many groups would add up.

// drainRequested asks the raft actor to reject all further commands. The actor replies on isBusy
// whether an accepted command without a session may still get its result.
type drainRequested struct{ isBusy chan<- bool }

func (drainRequested) IgnoreDeadLetterLogging() {}

// finishCommands polls with a backoff between these limits. It has to poll because the applier
// replies to clients directly, without notifying the raft actor.
const drainBackoffMin, drainBackoffMax = 200 * time.Microsecond, 2 * time.Millisecond

// finishCommands drains the member. It returns when no command is left to wait for, the member has
// stopped, or ctx is done. It runs on the caller's goroutine, as keeper.Started.FinishCommands.
func (r *raftActor) finishCommands(ctx context.Context) {
	reply := make(chan bool, 1)
	for range async.Attempts(ctx, drainBackoffMin, drainBackoffMax) {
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
