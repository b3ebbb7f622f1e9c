package raft

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/async"
)

// A member that stops cannot tell whether its commands in flight will be applied, and a plain
// Propose has no session, so its sender cannot repeat it. Before a graceful stop, the keeper
// therefore has the member reject new commands, and finish the accepted ones. It does not wait for
// commands with a session: their clients repeat them, and the waits of many groups would add up.

// closeRequested begins that step. The reply reports whether a result may still come.
type closeRequested struct{ isBusy chan<- bool }

func (closeRequested) IgnoreDeadLetterLogging() {}

// The applier replies without a turn of the raft actor, so the keeper asks again after these
// pauses.
const closePauseMin, closePauseMax = 200 * time.Microsecond, 2 * time.Millisecond

// finishCommands is [keeper.Started.FinishCommands].
func (r *raftActor) finishCommands(ctx context.Context) {
	reply := make(chan bool, 1)
	for range async.Attempts(ctx, closePauseMin, closePauseMax) {
		if r.IsHalted.Load() {
			return
		}
		r.Mailbox.PostUserMessage(closeRequested{reply})
		select {
		case isBusy := <-reply:
			if !isBusy {
				return
			}
		case <-ctx.Done():
		}
	}
}
