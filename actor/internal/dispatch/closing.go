package dispatch

import (
	"slices"

	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Drain makes the member reject all further commands, and reports whether the shutdown should wait.
// A sender cannot safely retry a command without a session. So the shutdown waits while any of
// these commands is unanswered, unless the group has lost its quorum.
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

// HasPlainForwards reports whether a follower has ever forwarded a command without a session to
// this member. These commands cannot be retried, so their outcome stays unknown if the member
// closes its connections too early.
func (d *Dispatcher) HasPlainForwards() bool { return d.hasPlainForwards }

// mayHaveQuorum reports whether the group may still commit entries, possibly after an election. A
// follower gets no messages from other followers, so it assumes a quorum as long as it reaches its
// leader.
func (d *Dispatcher) mayHaveQuorum() bool {
	if d.member.Node.Role() != node.Leader && d.addresses.ReachesLeader() {
		return true
	}
	c, reachable := d.member.Node.Configuration(), 0
	for _, m := range c.Members {
		if m.Suffrage == node.Voter && !d.addresses.IsAbsent(m.ID) {
			reachable++
		}
	}
	expectsLeader := d.member.Node.Role() == node.Leader || d.member.Clock < d.waiting.leaderWaitEnd
	return expectsLeader && 2*reachable > c.VoterCount()
}

// closingRejection returns the rejection for a command that arrives while the member is closing. A
// forwarding follower gets TRANSFERRING, so that it keeps the command for the next leader. Any
// other sender has to ask a different member.
func closingRejection(c *request.Request) *raftpb.Rejected {
	if c.IsForwarded() {
		return reject.ForNow(raftpb.Code_TRANSFERRING, raftpb.Outcome_NOT_APPLIED,
			"the leader is stopping; try again")
	}
	return reject.Stopped(raftpb.Outcome_NOT_APPLIED)
}
