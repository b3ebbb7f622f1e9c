package dispatch

import (
	"errors"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// A leadership transfer can end with an unknown outcome: the target may have stalled during its
// election, and may still win. The leader's state machine then starts no new work for
// lateSuccessorTimeouts election timeouts. Callers wait meanwhile, so the time is shorter than
// their usual timeout.
const lateSuccessorTimeouts = 4

// A handoverGate keeps the leader from stepping down until the state machine has finished the work
// that a leader change would lose (see hooks.Yielder). It delays requested transfers, the removal
// or demotion of the leader, and the node's own transfer to a voter with a higher priority. It does
// not delay the transfer of a stalled leader.
type handoverGate struct {
	*core.Member
	executor *executor
	rejecter *rejecter

	// held is the request that waits for the state machine to finish its work, or nil.
	held *request.Request
	// begun is the request that has finished waiting and was passed to the node, or nil.
	begun *request.Request
	// term is the term in which this leader is preparing to step down, or zero.
	term node.Term
	// resumeAt is the tick until which the target of a failed transfer may still take over.
	resumeAt int64
	// isDeferring is true once the node defers its own transfers. isHandingOver is true from
	// [node.HandOver] until the end of that transfer.
	isDeferring, isHandingOver bool
}

// mustDelay reports whether a request would make this leader step down, and must first wait for the
// state machine. If so, the caller passes the request to hold.
func (g *handoverGate) mustDelay(c *request.Request) bool {
	if g.Machine == nil || g.Machine.Yielder == nil || c == g.begun {
		return false
	}
	switch change := c.Change.(type) {
	case *node.TransferLeadership: // the node rejects a transfer to a learner at once
		return change.Target != g.Config.ID && g.isVoter(change.Target)
	case *node.RemoveMember:
		return change.ID == g.Config.ID && c.Purpose != request.ForDeletion
	case *node.Demote:
		return change.ID == g.Config.ID
	}
	return false
}

func (g *handoverGate) isVoter(id node.ID) bool {
	members := g.Node.Configuration()
	return members.IsVoter(id)
}

// hold keeps a request until the state machine is ready for the leader to step down. A transfer
// takes place even if its request times out meanwhile, because the state machine may need longer
// than any request's timeout. The sender then gets an unknown outcome.
func (g *handoverGate) hold(c *request.Request) {
	if g.held != nil && !g.held.Answered.Load() || g.executor.transfer != nil {
		g.executor.waiting.holdOrReject(c, g.rejecter.rejection(node.ErrTransferring))
		return
	}
	g.held, g.term, c.Submitted = c, g.Node.Term(), true
}

// onTransferEnded keeps the state machine from resuming if a transfer has an unknown outcome. The
// target may still become the leader, and would then repeat any work that this member starts.
func (g *handoverGate) onTransferEnded(a *node.TransferEnded) {
	g.isHandingOver = false
	if failure, ok := errors.AsType[*node.TransferError](a.Err); ok && failure.OutcomeUnknown {
		g.resumeAt = g.Clock + lateSuccessorTimeouts*g.ElectionTicks()
	}
}

// update executes the held request, or else the node's own transfer, once the state machine is
// ready. If that fails and this member remains the leader, update lets the state machine resume.
// Each Dispatch calls it.
func (g *handoverGate) update() {
	if g.Machine == nil || g.Machine.Yielder == nil || g.IsStopped() {
		return
	}
	if !g.isDeferring {
		g.isDeferring = true
		g.Step(&node.DeferHandOvers{})
	}
	if g.term == 0 && g.Node.IsHandOverDue() {
		g.term = g.Node.Term()
	}
	if g.term == 0 {
		return
	}
	c := g.held
	if g.Node.Role() != node.Leader || g.Node.Term() != g.term {
		g.held, g.begun, g.term = nil, nil, 0
		if c != nil {
			g.executor.waiting.holdOrReject(c, g.rejecter.notLeader())
		}
		return
	}
	switch {
	case c == nil && !g.Node.IsHandOverDue(), !g.Machine.Yielder.PrepareToYield():
	case c != nil:
		g.held, g.begun = nil, c
		g.executor.execute(c)
	default:
		g.isHandingOver = true
		g.Step(&node.HandOver{})
	}
	if g.held == nil && !g.Node.IsHandOverDue() && !g.mayLoseLeadership() {
		g.begun, g.term = nil, 0
		g.Machine.Yielder.Resume()
	}
}

// mayLoseLeadership reports whether a change that has passed the gate may still make this leader
// step down. A transfer may do so while it runs, and until resumeAt. A removal or demotion may do
// so while it waits for its quorum check (see [node.RollCall]), or for its commit.
func (g *handoverGate) mayLoseLeadership() bool {
	awaitsRollCall := g.executor.rollCalls[g.begun] != nil && !g.begun.Answered.Load()
	return g.executor.transfer != nil || g.isHandingOver || g.Clock < g.resumeAt ||
		awaitsRollCall || !g.isVoter(g.Config.ID)
}
