package dispatch

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/health"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/snapshots"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// inlineRequests answers the requests that need no turn. It is safe for concurrent use.
type inlineRequests struct {
	*core.Member
	hub       *subscribe.Hub
	snapshots *snapshots.Manager
	health    *health.Monitor

	// hasWarned: a request without a subscriber was logged.
	hasWarned atomic.Bool
}

// A subscriberRequest is a Subscribe, a GrantCredit or an Unsubscribe.
type subscriberRequest interface{ GetSubscriber() *actor.PID }

// handle handles requests that need no turn, on the sender's goroutine. Those from before the
// start are handled in the first turn.
func (in *inlineRequests) handle(message any, sender *actor.PID) bool {
	if _, isOfClient := message.(*request.Request); isOfClient {
		return false
	}
	if request.IsNil(message) {
		in.RejectSender(sender, reject.Invalid("%T is nil", message))
		return true
	}
	if m, ok := message.(subscriberRequest); ok && m.GetSubscriber() == nil && sender == nil {
		in.dropWithoutSubscriber(m)
		return true
	}
	if m, ok := message.(*raftpb.ReadSnapshot); ok {
		in.snapshots.Read(m, sender)
		return true
	}
	m, ok := message.(*raftpb.GetStatus)
	if !ok {
		return in.hub.HandleInline(message, sender)
	}
	if status := in.health.Status(); status != nil {
		status.Tag = m.Tag
		if m.Details {
			in.health.AddDetails(status)
		}
		async.Send(in.System, sender, status)
	} else {
		in.RejectSender(sender, reject.WithTag(reject.Stopped(raftpb.Outcome_NOT_APPLIED), m.Tag))
	}
	return true
}

// dropWithoutSubscriber makes a request a dead letter. Few programs look at those, so it also logs
// the first one.
func (in *inlineRequests) dropWithoutSubscriber(m subscriberRequest) {
	if !in.hasWarned.Swap(true) {
		in.Logger.Warn("request without a subscriber dropped: send it with ctx.Request instead of "+
			"ctx.Send, or set its field Subscriber", "type", fmt.Sprintf("%T", m))
	}
	in.SendDeadLetter(m)
}
