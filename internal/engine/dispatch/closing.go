package dispatch

import (
	"slices"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Drain makes the member reject all further commands. It reports whether an accepted command
// without a session may still get its result.
func (d *Dispatcher) Drain() (isBusy bool) {
	d.isClosing = true
	isUnanswered := func(c *request.Request) bool {
		return c.Kind == request.Propose && !c.IsIdempotent() && !c.Answered.Load()
	}
	return d.mayHaveQuorum() && slices.ContainsFunc(d.admitted.open, isUnanswered)
}

// Stop rejects all admitted requests.
func (d *Dispatcher) Stop() {
	d.wakeAt(0)
	d.admitted.stop()
}

// HasPlainForwards reports whether followers have forwarded commands without a session to this
// member. Such a command gets an unknown outcome if its connection closes too early.
func (d *Dispatcher) HasPlainForwards() bool { return d.hasPlainForwards }

// mayHaveQuorum is true during an election, too. A follower relies on its leader, because it gets
// no messages from the other followers.
func (d *Dispatcher) mayHaveQuorum() bool {
	if d.Node.Role() != node.Leader && d.addresses.ReachesLeader() {
		return true
	}
	c, reachable := d.Node.Configuration(), 0
	for _, m := range c.Members {
		if m.Suffrage == node.Voter && !d.addresses.IsAbsent(m.ID) {
			reachable++
		}
	}
	isEarly := d.Node.Role() == node.Leader || d.Clock < d.waiting.leaderWaitEnd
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
