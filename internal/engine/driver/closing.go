package driver

import (
	"context"
	"slices"
	"time"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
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

func (r *raftActor) onCloseRequested(m closeRequested) {
	r.intake.isClosing = true
	isUnanswered := func(c *request.Request) bool {
		return c.Kind == request.Propose && !c.IsIdempotent() && !c.Answered.Load()
	}
	m.isBusy <- r.mayHaveQuorum() && slices.ContainsFunc(r.admitted.open, isUnanswered)
}

// mayHaveQuorum is true during an election, too. A follower relies on its leader, because it gets
// no messages from the other followers.
func (r *raftActor) mayHaveQuorum() bool {
	if r.Node.Role() != node.Leader && r.addresses.ReachesLeader() {
		return true
	}
	c, reachable := r.Node.Configuration(), 0
	for _, m := range c.Members {
		if m.Suffrage == node.Voter && !r.addresses.IsAbsent(m.ID) {
			reachable++
		}
	}
	isEarly := r.Node.Role() == node.Leader || r.Clock < r.waiting.until
	return isEarly && 2*reachable > c.VoterCount()
}

// closingRejection returns the rejection of a command by a member that is closing. A follower keeps
// its command for the next leader, as during a transfer. Any other sender has to ask elsewhere.
func closingRejection(c *request.Request) *raftpb.Rejected {
	if c.IsForwarded() {
		return reject.ForNow(raftpb.Code_TRANSFERRING, raftpb.Outcome_NOT_APPLIED,
			"the leader is stopping; try again")
	}
	return reject.Stopped(raftpb.Outcome_NOT_APPLIED)
}
