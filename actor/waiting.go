package raft

import (
	"cmp"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// waitingRequests are admitted requests that wait for the machine's start or for a leader. Owned by
// the raft actor.
//
// An actor's request is patient: it waits until its own timeout, and is sent again if a leader
// returns it without an effect. A client's request, and a direct one, wait only for an election
// timeout, because their sender asks another member then.
type waitingRequests struct {
	// held are the requests that were not sent, in the order of their arrival.
	held []*request
	// returned are the actors' commands that were sent, and had no effect. Later ones wait.
	returned []returnedRequest
	// returnedAt is the time of the last one, in ticks.
	returnedAt int64
	// tickets counts the actors' commands that were sent.
	tickets uint32
	// until is the time, in ticks, from which on only patient requests wait: an election timeout
	// after the member last reached a leader.
	until int64
	// settledAt is the time from which on the leader no longer counts as new.
	settledAt int64
	// seen is the state in which the requests were last examined.
	seen waitState
}

// A returnedRequest is a request with the reason why a leader could not execute it.
type returnedRequest struct {
	request  *request
	rejected *Rejected
}

// returnTicksMax limits the time for which returned requests wait for later ones to return, too.
// Those may be lost.
const returnTicksMax = 3

// A waitState has everything whose change may end the wait of a request.
type waitState struct {
	clock     int64
	term      Term
	commit    Index
	leader    ID // None if it cannot be reached
	isStarted bool
}

// isTransient reports whether a rejection may be due to a change of the leader.
func isTransient(rejected *Rejected) bool {
	switch rejected.GetCode() {
	case Code_NOT_LEADER, Code_UNREACHABLE, Code_TRANSFERRING, Code_CHANGE_IN_PROGRESS:
		return rejected.Outcome == Outcome_NOT_APPLIED
	}
	return false
}

func (w *waitingRequests) isEmpty() bool { return len(w.held)+len(w.returned) == 0 }

// holdOrReject keeps a patient request whose rejection is transient, and rejects any other.
func (w *waitingRequests) holdOrReject(
	system *actor.ActorSystem, clock int64, c *request, rejected *Rejected,
) {
	// A new leader needs a moment to learn of its members and their versions.
	isLasting := rejected.Code == Code_CHANGE_IN_PROGRESS && clock >= w.settledAt
	if !c.isPatient || !isTransient(rejected) || isLasting {
		c.reject(system, rejected)
		return
	}
	c.submitted, c.forwardedTo = false, node.None
	if c.isOrdered() {
		w.returned, w.returnedAt = append(w.returned, returnedRequest{c, rejected}), clock
	} else {
		w.held = append(w.held, c)
	}
}

// requeue puts the returned requests before the held ones. It rejects those that a later request
// has overtaken, because an actor's commands are applied in the order in which it has sent them.
func (w *waitingRequests) requeue(system *actor.ActorSystem) {
	slices.SortFunc(w.returned, func(a, b returnedRequest) int { // the newest first
		return cmp.Compare(w.tickets-a.request.ticket, w.tickets-b.request.ticket)
	})
	var again []*request
	for _, r := range w.returned {
		if r.request.ticket == w.tickets {
			again = append(again, r.request)
			w.tickets--
		} else {
			r.request.reject(system, r.rejected)
		}
	}
	slices.Reverse(again)
	w.held, w.returned = append(again, w.held...), nil
}

// expire rejects the requests that have timed out, with the cause of their wait.
func (w *waitingRequests) expire(system *actor.ActorSystem, clock int64, cause func() string) {
	reject := func(c *request, cause string) {
		c.reject(system, newRejected(Code_DEADLINE, Outcome_NOT_APPLIED, "timed out: %s", cause))
	}
	for _, r := range w.returned {
		if r.request.deadline <= clock {
			reject(r.request, r.rejected.Detail)
		}
	}
	for _, c := range w.held {
		if c.deadline <= clock {
			reject(c, cause())
		}
	}
}
