package apply

import (
	"slices"

	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// suppressedReply returns the reply to a command that the session table does not pass to the state
// machine, for example because it is a duplicate or its session has expired.
func suppressedReply(
	id session.CommandID, verdict session.Verdict, known session.Result,
) (stepKind, request.Reply) {
	expired := func(outcome raftpb.Outcome, format string, number uint64) request.Reply {
		return request.Reply{
			Rejected: reject.New(raftpb.Code_SESSION_EXPIRED, outcome, format, number),
		}
	}
	switch {
	case verdict == session.Skipped:
		return stepDone, expired(raftpb.Outcome_UNKNOWN,
			"sequence %d is below the lowest unanswered one of its session: its result was dropped",
			id.Sequence)
	case verdict == session.Expired:
		return stepDone, expired(raftpb.Outcome_NOT_APPLIED,
			"session %d has expired; this attempt had no effect, but earlier ones may have had; "+
				"open a new session", id.Session)
	case known.Term == session.TermSkipped:
		return stepDone, skippedReply(known.Index)
	case known.Term == session.TermLost:
		return stepDuplicate, expired(raftpb.Outcome_UNKNOWN,
			"the command was applied once, at index %d, but this member no longer has its result",
			uint64(known.Index))
	default:
		return stepDuplicate, request.Reply{
			Index: known.Index, Term: known.Term,
			Result:      append(slices.Clip(known.Data), known.Detail...),
			DetailBytes: uint8(len(known.Detail)),
		}
	}
}

func skippedReply(index node.Index) request.Reply {
	return request.Reply{Rejected: reject.New(raftpb.Code_SKIPPED, raftpb.Outcome_NOT_APPLIED,
		"the operator has had the command at index %d skipped: do not send it again", index)}
}

// accept answers a request, or queues it until its index is applied. The entry of a repeated
// membership change may be applied already.
func (a *applier) accept(c *request.Request) {
	switch isWaiting := c.Index > a.applied; {
	case c.Answered.Load(): // it would otherwise stay until its index is applied
		c.Release()
	case c.IsWrite() && isWaiting:
		a.awaited = append(a.awaited, c)
	case c.IsWrite():
		a.complete(c, request.Reply{Index: c.Index, Term: c.Term})
	case isWaiting || a.isSkipping || a.isAhead():
		a.queries = append(a.queries, c)
	default:
		a.serve(c)
	}
}

// answer replies to the requests for an entry. A command has at most one request, which is the
// first in awaited. A membership change may have several, if its client has repeated it.
func (a *applier) answer(e *node.Entry, r *request.Reply) {
	isAnswered := func(c *request.Request) bool { return c.Index == e.Index && c.Term == e.Term }
	switch c := a.awaited[0]; {
	case e.Kind != node.EntryCommand:
		a.resolve(*r, isAnswered)
		return
	case c.Burst() != nil && c.Term == e.Term && c.Index <= e.Index:
		k := int(e.Index - c.Index)
		if a.completeCommand(c, k, r); k+1 < c.Burst().Accepted {
			return
		}
	case isAnswered(c):
		a.complete(c, *r)
	default:
		return
	}
	a.awaited[0] = nil
	a.awaited = a.awaited[1:]
}

// resolve removes the matching requests from awaited, and answers each of them with r.
func (a *applier) resolve(r request.Reply, matches func(*request.Request) bool) {
	a.awaited = slices.DeleteFunc(a.awaited, func(c *request.Request) bool {
		isMatch := matches(c)
		if isMatch {
			a.complete(c, r)
		}
		return isMatch
	})
}

// complete releases a request and replies to it. If the member's state has been found to differ
// from the majority's in the meantime, the reply is replaced by a rejection. A client then retries,
// and gets the result of a command from the next leader.
func (a *applier) complete(c *request.Request, r request.Reply) {
	isOfMachine := c.Kind == request.Propose || !c.IsWrite()
	if a.IsOutvoted.Load() && isOfMachine && r.Rejected.GetCode() != raftpb.Code_SUPERSEDED {
		r = request.Reply{Rejected: reject.Outvoted(c.LostOutcome())}
	}
	c.Release()
	c.Answer(a.System, r)
}

// completeCommand is complete for the command at position k in a burst.
func (a *applier) completeCommand(c *request.Request, k int, r *request.Reply) {
	if a.IsOutvoted.Load() {
		r = &request.Reply{Rejected: reject.Outvoted(c.LostOutcome())}
	}
	c.ReleaseCommand(k)
	c.AnswerCommand(k, r)
}

// removeAnswered drops the answered requests, and returns the others in the same slice.
func removeAnswered(requests []*request.Request) []*request.Request {
	return slices.DeleteFunc(requests, func(c *request.Request) bool {
		answered := c.Answered.Load()
		if answered {
			c.Release()
		} else if c.Burst() != nil {
			c.ReleaseAnswered()
		}
		return answered
	})
}
