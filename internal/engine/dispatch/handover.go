package dispatch

import (
	"errors"

	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// doubtTimeouts is the number of election timeouts for which the machine waits for a successor that
// has paused in its election. Callers wait as long, so it is below their usual timeout.
const doubtTimeouts = 4

// handoverGate delays a request that ends the leadership until the leader's machine has finished the
// work that would be lost with it. Such a request is a transfer, or a change that takes the
// leader's vote away. Transfers that the node begins by itself do not wait.
type handoverGate struct {
	*core.Member
	executor *executor
	rejecter *rejecter

	// held is the request that waits for the machine, and begun the one that has passed on to the
	// node. Both may be nil.
	held, begun *request.Request
	// term is the leadership for whose end the machine prepares, or zero.
	term node.Term
	// doubtUntil is the tick until which the target of a failed transfer may still take over.
	doubtUntil int64
}

// mustDelay reports whether a request for this member has to pass through hold.
func (y *handoverGate) mustDelay(c *request.Request) bool {
	if y.Machine == nil || y.Machine.Yielder == nil || c == y.begun {
		return false
	}
	switch change := c.Change.(type) {
	case *node.TransferLeadership: // the node rejects one to a learner at once
		return change.Target != y.Config.ID && y.isVoter(change.Target)
	case *node.RemoveMember:
		return change.ID == y.Config.ID && !c.IsOfDeletion
	case *node.Demote:
		return change.ID == y.Config.ID
	}
	return false
}

func (y *handoverGate) isVoter(id node.ID) bool {
	members := y.Node.Configuration()
	return members.IsVoter(id)
}

// hold keeps a request. A transfer takes place even if its request times out meanwhile, because the
// machine may need longer than each request lasts. The outcome of the request is unknown then.
func (y *handoverGate) hold(c *request.Request) {
	if y.held != nil && !y.held.Answered.Load() || y.executor.transfer != nil {
		y.executor.waiting.holdOrReject(c, y.rejecter.rejection(node.ErrTransferring))
		return
	}
	y.held, y.term, c.Submitted = c, y.Node.Term(), true
}

// onTransferEnded keeps the machine from new work that a late successor would repeat.
func (y *handoverGate) onTransferEnded(a *node.TransferEnded) {
	if failure, ok := errors.AsType[*node.TransferError](a.Err); ok && failure.OutcomeUnknown {
		y.doubtUntil = y.Clock + doubtTimeouts*y.ElectionTicks()
	}
}

// update begins the held request when the machine is ready, and has the machine resume after a
// failure. It is called in each turn.
func (y *handoverGate) update() {
	if y.term == 0 || y.IsStopped() {
		return
	}
	c := y.held
	if y.Node.Role() != node.Leader || y.Node.Term() != y.term {
		y.held, y.begun, y.term = nil, nil, 0
		if c != nil {
			y.executor.waiting.holdOrReject(c, y.rejecter.notLeader())
		}
		return
	}
	if c != nil && y.Machine.Yielder.PrepareToYield() {
		y.held, y.begun = nil, c
		y.executor.execute(c)
	}
	if y.held == nil && !y.mayLoseLeadership() {
		y.begun, y.term = nil, 0
		y.Machine.Yielder.Resume()
	}
}

// mayLoseLeadership reports whether a request that has begun may still end the leadership. A change
// waits for its roll call until it is answered, and then for its commit.
func (y *handoverGate) mayLoseLeadership() bool {
	awaitsRollCall := y.executor.rollCalls[y.begun] != nil && !y.begun.Answered.Load()
	return y.executor.transfer != nil || y.Clock < y.doubtUntil || awaitsRollCall ||
		!y.isVoter(y.Config.ID)
}
