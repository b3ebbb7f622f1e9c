package dispatch

import (
	"errors"

	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/commandtime"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An executor runs the requests that this member handles itself.
type executor struct {
	*core.Member
	admitted   *admittedRequests
	waiting    *waitingRequests
	queries    *queries
	snapshots  *snapshots.Manager
	applyQueue *applyqueue.Queue
	rejecter   *rejecter
	time       *commandtime.Clock
	diskSpace  *diskspace.Tracker

	// turnProposals are the proposals that the next submitProposals passes to the node. A burst
	// stands in it once for each command.
	turnProposals []*request.Request
	// stepRequests are the requests whose event the node is handling now. The actions Accepted and
	// Rejected refer to them by offset.
	stepRequests []*request.Request
	// transfer is the request that waits for the end of a leadership transfer.
	transfer *request.Request
	propose  node.Propose // reused to avoid allocations

	rollCalls rollCalls
	order     commandOrder
	evictions evictions
	// burstProbe is nil outside of tests.
	burstProbe *persystem.BurstProbe
}

// execute starts a request that this member handles itself.
func (e *executor) execute(c *request.Request) {
	switch c.Kind {
	case request.Propose, request.OpenSession:
		command := c.Payload
		if c.Kind == request.OpenSession {
			command = e.openingEntry(e.Config.SessionsMax)
		}
		if rejected := e.diskSpace.Reserve(command, len(e.turnProposals) == 0); rejected != nil {
			c.Reject(e.System, rejected)
			return
		}
		// Check the order after the disk space. Otherwise a full disk would fail only a sender's
		// first command. The later commands would count as out of order, and be retried in vain.
		if !e.order.allows(c.Order, e.Node.Term()) {
			c.Reject(e.System, outOfOrder)
			return
		}
		e.order.add(c.Order, e.Config.SessionsMax)
		c.Submitted = true
		e.turnProposals = append(e.turnProposals, c)
		e.propose.Commands = append(e.propose.Commands, command)
	case request.Query, request.Ready:
		if c.AllowStale {
			e.passToApplier(c, c.MinIndex, 0)
		} else {
			e.queries.pending = append(e.queries.pending, c)
		}
	case request.Snapshot:
		e.snapshots.Take(c)
	default:
		if c.Kind == request.Transfer && e.transfer == nil {
			e.transfer = c
		}
		e.stepRequests, c.Submitted = []*request.Request{c}, true
		before := e.Node.Configuration()
		e.Step(e.rollCalls.eventOf(c, e.Node, e.diskSpace))
		e.stepRequests = nil
		if c.Purpose == request.ForDeletion {
			e.reportDeletion(before)
		}
	}
}

// reportDeletion notifies package member if the node has just removed a member as part of deleting
// the group. before is the configuration before the change.
func (e *executor) reportDeletion(before node.Configuration) {
	now := e.Node.Status()
	event := keeper.RemovedForDeletion{
		GroupID: raftstatus.PublicGroupID(now.Group), Index: uint64(now.ConfigurationIndex),
		Remaining: len(now.Configuration.Members),
	}
	for _, m := range before.Members {
		if m.Address != "" {
			event.Addresses = append(event.Addresses, m.Address)
		}
	}
	if event.Remaining < len(before.Members) {
		e.NotifyKeeper(event)
	}
}

// submitProposals passes all proposals of the turn to the node as one event.
func (e *executor) submitProposals() {
	e.evictIfDue()
	if len(e.turnProposals) == 0 {
		return
	}
	e.propose.Time, e.stepRequests = e.time.Now(), e.turnProposals
	e.Step(&e.propose)
	e.stepRequests = nil
	clear(e.propose.Commands)
	e.propose.Commands = e.propose.Commands[:0]
	clear(e.turnProposals)
	e.turnProposals = e.turnProposals[:0]
}

// passToApplier passes a request to the applier, which replies once the state machine has applied
// index. For a command, index and term identify the command's log entry.
func (e *executor) passToApplier(c *request.Request, index node.Index, term node.Term) {
	c.Index, c.Term, c.AtApplier = index, term, true
	e.admitted.recordAccepted(c)
	if c.Kind == request.Propose {
		e.applyQueue.Work().AddEarly(c)
	} else {
		e.applyQueue.Work().Add(c)
	}
}

func (e *executor) onRejected(a *node.Rejected) {
	if errors.Is(a.Err, node.ErrNothingToSnapshot) {
		return // the requests wait for the snapshot in progress
	}
	if e.stepRequests == nil {
		return // an eviction has no request
	}
	rejected := e.rejecter.rejection(a.Err)
	if rejected.Code == raftpb.Code_OVERLOADED {
		e.admitted.usage[request.Proposals].Reject(e.Clock)
	}
	requests := e.stepRequests[a.Offset:][:a.Count]
	for i, c := range requests {
		if c.Burst() != nil {
			if i == 0 || c != requests[i-1] {
				e.rejectUnaccepted(c, rejected)
			}
			continue
		}
		if c == e.transfer {
			e.transfer = nil
		}
		e.order.undoAdd(c.Order)
		if e.rollCalls.hold(c, a.Err, e.waiting) {
			continue
		}
		if lack, isResult := lackOf(a.Err); isResult && c.Kind == request.StopCheck {
			c.Answer(e.System, request.Reply{Lack: lack})
		} else {
			e.waiting.holdOrReject(c, rejected)
		}
	}
}

func (e *executor) transferEnded(a *node.TransferEnded) {
	c := e.transfer
	e.transfer = nil
	switch {
	case c == nil: // no request waits
	case a.Err != nil:
		c.Reject(e.System, e.rejecter.rejection(a.Err))
	default:
		c.Answer(e.System, request.Reply{})
	}
}

// onAccepted passes the requests whose entries are in the log to the applier.
func (e *executor) onAccepted(a *node.Accepted) {
	if e.stepRequests == nil {
		return // an eviction has no request
	}
	for i := 0; i < a.Count; {
		c, count := e.stepRequests[a.Offset+i], 1
		if b := c.Burst(); b != nil {
			count = min(len(b.Commands), a.Count-i)
			b.Accepted = count
		}
		e.passToApplier(c, a.First+node.Index(i), a.Term)
		i += count
	}
}

// onReadReady passes the queries whose read index is confirmed to the applier. A Ready request runs
// no query, so it is answered here if the state machine has already applied the read index.
func (e *executor) onReadReady(a *node.ReadReady) {
	applied := e.applyQueue.Applied()
	for _, c := range e.queries.takeConfirmed(a.ID) {
		index := max(a.Index, c.MinIndex)
		if rejected := e.diskSpace.RejectRead(c, a.Index); rejected != nil {
			c.Reject(e.System, rejected)
		} else if c.Kind == request.Ready && applied >= max(index, e.applyQueue.StartIndex()) {
			e.admitted.recordAccepted(c)
			c.Answer(e.System, request.Reply{Index: applied})
		} else {
			e.passToApplier(c, index, 0)
		}
	}
}
