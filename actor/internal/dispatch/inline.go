package dispatch

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/health"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// inlineRequests answers the requests that can bypass the raft actor's mailbox, such as GetStatus.
// It is safe for concurrent use.
type inlineRequests struct {
	*core.Member
	hub       *subscribe.Hub
	snapshots *snapshots.Manager
	health    *health.Monitor

	// hasWarned is true once a request without a subscriber has been logged.
	hasWarned atomic.Bool
}

// A subscriberRequest is a Subscribe, a GrantCredit or an Unsubscribe.
type subscriberRequest interface{ GetSubscriber() *actor.PID }

// handle answers a request that can bypass the mailbox, and reports whether it has handled the
// message. It normally runs on the sender's goroutine. Requests that arrived before the member
// started are already in the mailbox, so the raft actor calls handle for them.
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
		delivery.Send(in.System, sender, status)
	} else {
		in.RejectSender(sender, reject.WithTag(reject.Stopped(raftpb.Outcome_NOT_APPLIED), m.Tag))
	}
	return true
}

// dropWithoutSubscriber publishes a request that names no subscriber as a dead letter. Few programs
// watch dead letters, so it also logs a warning the first time.
func (in *inlineRequests) dropWithoutSubscriber(m subscriberRequest) {
	if !in.hasWarned.Swap(true) {
		in.Logger.Warn("request without a subscriber dropped: send it with ctx.Request instead of "+
			"ctx.Send, or set its field Subscriber", "type", fmt.Sprintf("%T", m))
	}
	in.SendDeadLetter(m)
}
