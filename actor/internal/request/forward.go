package request

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/process"
	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Forward is a request that a follower has received and its leader executes. In the leader's
// system, it is the request that the transport delivers.
type Forward struct {
	Message proto.Message
	// Reply is called once, on any goroutine, and does not block. It returns an error if the
	// message is no reply to the request.
	Reply func(proto.Message) error
	// followerRequest is the follower's request if both members are in this process, or nil.
	followerRequest *Request
	// claimed: the request was executed or rejected. The transport may deliver it twice.
	claimed atomic.Bool
	// hasReply: the follower has received a reply, and ignores further ones.
	hasReply atomic.Bool
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Forward) IgnoreDeadLetterLogging() {}

var (
	_ Responder             = (*Forward)(nil)
	_ node.ForwardedRequest = (*Forward)(nil)
)

// Returned is a request with the reason why a leader could not execute it.
type Returned struct {
	Request  *Request
	Rejected *raftpb.Rejected
}

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*Returned) IgnoreDeadLetterLogging() {}

// Forward returns the request for the leader, whose reply answers it. If the request is patient and
// its rejection is transient, the follower's mailbox gets a [Returned] instead.
func (c *Request) Forward(system *actor.ActorSystem, follower actor.Mailbox) *Forward {
	f := &Forward{Message: c.ToMessage(), followerRequest: c}
	f.Reply = func(m proto.Message) error {
		reply, err := DecodeReply(c.Kind, m)
		switch {
		case err != nil || f.hasReply.Swap(true):
		case c.IsPatient && reject.IsTransient(reply.Rejected):
			follower.PostUserMessage(&Returned{c, reply.Rejected})
		case c.Answered.CompareAndSwap(false, true):
			c.releaseAndDeliver(system, reply) // the leader has counted it in its metrics
		}
		return err
	}
	return f
}

// DecodeForward returns a request from a follower in another process.
func DecodeForward(encoded []byte, reply func([]byte)) (node.ForwardedRequest, error) {
	request, err := DecodeForwarded(encoded)
	if err != nil {
		return nil, fmt.Errorf("raft: decoding a forwarded request: %w", err)
	}
	return &Forward{Message: request, Reply: func(m proto.Message) error {
		encoded, err := EncodeForwarded(nil, m)
		if err == nil {
			reply(encoded)
		}
		return err
	}}, nil
}

// AppendRequest implements [node.ForwardedRequest].
func (f *Forward) AppendRequest(b []byte) ([]byte, error) { return EncodeForwarded(b, f.Message) }

// Answer implements [node.ForwardedRequest].
func (f *Forward) Answer(encoded []byte) error {
	m, err := DecodeForwarded(encoded)
	if err != nil {
		return fmt.Errorf("raft: decoding the reply to a forwarded request: %w", err)
	}
	return f.Reply(m)
}

// Drop implements [node.ForwardedRequest].
func (f *Forward) Drop() {
	f.reject(reject.ForNow(raftpb.Code_UNREACHABLE, raftpb.Outcome_NOT_APPLIED,
		"this member cannot reach the leader; try again, or ask another member"))
}

// Request returns the request, so that the transport can authorize it.
func (f *Forward) Request() proto.Message { return f.Message }

// Deny rejects a request that the transport has not authorized.
func (f *Forward) Deny(reason error) {
	f.reject(reject.New(raftpb.Code_DENIED, raftpb.Outcome_NOT_APPLIED, "%v", reason))
}

// TooLarge implements [node.ForwardedRequest].
func (f *Forward) TooLarge() {
	f.reject(reject.New(raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED,
		"the command is larger than the leader's transport accepts: "+
			"split it, or raise the limit there"))
}

// reject rejects the request, unless it was claimed before. It reports whether it has done so.
func (f *Forward) reject(rejected *raftpb.Rejected) bool {
	if !f.claimed.CompareAndSwap(false, true) {
		return false
	}
	f.OnReply(&Request{}, Reply{Rejected: rejected})
	return true
}

// claim returns the leader's request, or nil if the request was claimed before, or is answered
// already.
func (f *Forward) claim() (*Request, *raftpb.Rejected) {
	if !f.claimed.CompareAndSwap(false, true) ||
		f.followerRequest != nil && f.followerRequest.Answered.Load() {
		return nil, nil
	}
	c, rejected := Decode(f.Message, nil)
	if rejected != nil {
		return nil, rejected
	}
	c.Responder, c.NoForward, c.IsPatient = f, true, false
	return c, nil
}

// OnReply implements [Responder].
func (f *Forward) OnReply(c *Request, r Reply) {
	// A PID without an address has no meaning in another system.
	if r.Rejected.GetLeaderPid().GetAddress() == process.LocalAddress {
		r.Rejected = proto.Clone(r.Rejected).(*raftpb.Rejected)
		r.Rejected.LeaderPid = nil
	}
	_ = f.Reply(c.replyMessage(r).(proto.Message)) // it always is a reply to this request
}

// Bytes implements [node.ForwardedRequest].
func (f *Forward) Bytes() int { return BytesMin + proto.Size(f.Message) }
