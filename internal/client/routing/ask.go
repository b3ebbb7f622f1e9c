package routing

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A purpose is the reason for a status request. Each reply updates the table, and its purpose
// decides what else happens.
type purpose uint32

const (
	forRoute   purpose = iota // see [Router.onStatus]
	forContact                // see [Router.onVoterAnswered]
	forStream                 // the stream reads the table, and the client's worker stays asleep
	purposes
)

// An inbox is the [actor.Process] that receives the replies to a router's status requests. A
// rejection does not name its member, so the RequestId of the sender's PID contains the row's ID,
// and also the purpose.
type inbox struct {
	router *Router
	name   string
}

var _ delivery.DirectProcess = (*inbox)(nil)

// ask sends a request for a member's status, even if an earlier request is open, because messages
// can be lost. It returns a channel that is closed at the next reply, and is safe for concurrent
// use.
func (r *Router) ask(member *actor.PID, why purpose) <-chan struct{} {
	rowID, answered := r.recordRequest(member)
	sender := &actor.PID{
		Address: r.system.Address(), Id: r.inbox.name,
		RequestId: rowID*uint32(purposes) + uint32(why),
	}
	request := &actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: sender}
	if r.isIndirect.Load() && !r.isGiven(member) {
		request.SetHeader(delivery.ProbeHeader, "true")
	}
	if !delivery.Post(r.system, member, request) {
		r.inbox.SendUserMessage(sender, nil)
	}
	return answered
}

// SendUserMessage records a reply. Any reply other than a status means that the member is not
// there.
func (in *inbox) SendUserMessage(sender *actor.PID, reply any) {
	r, id := in.router, sender.GetRequestId()
	s, _ := actor.UnwrapEnvelopeMessage(reply).(*raftpb.Status)
	asked := r.recordReply(id/uint32(purposes), s)
	if asked == nil || s == nil {
		return
	}
	switch purpose(id) % purposes {
	case forRoute:
		r.client.Post(func() { r.onStatus(asked, s) })
	case forContact:
		r.client.Post(func() { r.onVoterAnswered(asked, s) })
	}
}

// IsDirect implements [delivery.DirectProcess].
func (*inbox) IsDirect() {}

// SendSystemMessage does nothing: an inbox watches no actor.
func (*inbox) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing: the router removes the process.
func (*inbox) Stop(*actor.PID) {}
