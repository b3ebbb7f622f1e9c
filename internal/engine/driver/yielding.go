package driver

import (
	"errors"

	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
)

// doubtTimeouts is the number of election timeouts for which the machine waits for a successor that
// has paused in its election. Callers wait as long, so it is below their usual timeout.
const doubtTimeouts = 4

// yielding delays a requested transfer until the leader's machine has finished the work that would
// be lost with the leadership. Transfers that the node begins by itself do not wait.
type yielding struct {
	*core
	executor *executor
	rejecter *rejecter

	// held is the request that waits for the machine, or nil.
	held *request.Request
	// term is the leadership for whose end the machine prepares, or zero.
	term node.Term
	// doubtUntil is the tick until which the target of a failed transfer may still take over.
	doubtUntil int64
}

// takes reports whether a request for this member has to pass through hold.
func (y *yielding) takes(c *request.Request) bool {
	transfer, isTransfer := c.Change.(*node.TransferLeadership)
	canYield := y.machine != nil && y.machine.Yielder != nil
	if !canYield || !isTransfer || transfer.Target == y.cfg.ID {
		return false
	}
	members := y.node.Configuration()
	return members.IsVoter(transfer.Target) // the node rejects any other at once
}

// hold keeps a transfer. It takes place even if its request times out meanwhile, because the
// machine may need longer than each request lasts. The outcome of the request is unknown then.
func (y *yielding) hold(c *request.Request) {
	if y.held != nil && !y.held.Answered.Load() || y.executor.transfer != nil {
		y.executor.waiting.holdOrReject(c, y.rejecter.rejection(node.ErrTransferring))
		return
	}
	y.held, y.term, c.Submitted = c, y.node.Term(), true
}

// onTransferEnded keeps the machine from new work that a late successor would repeat.
func (y *yielding) onTransferEnded(a *node.TransferEnded) {
	if failure, ok := errors.AsType[*node.TransferError](a.Err); ok && failure.OutcomeUnknown {
		y.doubtUntil = y.clock + int64(doubtTimeouts*y.cfg.Ticks(y.cfg.ElectionTimeout))
	}
}

// update begins the held transfer when the machine is ready, and has the machine resume after a
// failure. It is called in each turn.
func (y *yielding) update() {
	if y.term == 0 || y.isStopped() {
		return
	}
	c := y.held
	if y.node.Role() != node.Leader || y.node.Term() != y.term {
		y.held, y.term = nil, 0
		if c != nil {
			y.executor.waiting.holdOrReject(c, y.rejecter.notLeader())
		}
		return
	}
	if c != nil && y.machine.Yielder.PrepareToYield() {
		y.held = nil
		y.executor.execute(c)
	}
	if y.held == nil && y.executor.transfer == nil && y.clock >= y.doubtUntil {
		y.term = 0
		y.machine.Yielder.Resume()
	}
}
