package request

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Forward is a request that a follower has received and its leader executes. The transport
// delivers it to the leader's mailbox.
type Forward struct {
	// These fields are set if a follower in this process has made the Forward.
	followerRequest *Request
	system          *actor.ActorSystem
	follower        actor.Mailbox
	// If the Forward comes from another process, message is the request, and reply sends the reply.
	// For a burst, burst is set instead.
	message proto.Message
	reply   func(encoded []byte)
	burst   *forwardedBurst

	bytes int
	// claimed is true once the request was executed or rejected. The transport may deliver it
	// twice.
	claimed atomic.Bool
	// hasReply is true once the follower has received a reply. It ignores further replies.
	hasReply atomic.Bool
	// replyCount counts the replies to the commands of a burst.
	replyCount atomic.Int32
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

// Forward returns the Forward that carries c to the leader. The leader's reply answers c. But if c
// comes from an actor, and the leader's rejection is transient, the follower's mailbox gets a
// [Returned] instead.
func (c *Request) Forward(system *actor.ActorSystem, follower actor.Mailbox) *Forward {
	f := &Forward{followerRequest: c, system: system, follower: follower, bytes: c.Bytes()}
	if c.Kind != Propose {
		f.bytes += proto.Size(c.ToMessage())
	}
	return f
}

// IsForwarded reports whether a follower has passed the request on to this member.
func (c *Request) IsForwarded() bool {
	switch r := c.Responder.(type) {
	case *Forward, forwardedPart:
		return true
	case *Burst:
		_, isForwarded := r.Sender.(*forwardedBurst)
		return isForwarded
	}
	return false
}

// DecodeForward returns a request from a follower in another process.
func DecodeForward(encoded []byte, reply func([]byte)) (node.ForwardedRequest, error) {
	f := &Forward{bytes: BytesMin + len(encoded)}
	var err error
	if len(encoded) == 0 || encoded[0] != kindBurst {
		f.reply = reply
		f.message, err = DecodeForwarded(encoded)
	} else if f.burst, err = decodeBurst(encoded, reply); err == nil {
		f.bytes = len(f.burst.burst.Commands)*BytesMin + len(encoded)
	}
	if err != nil {
		return nil, fmt.Errorf("raft: decoding a forwarded request: %w", err)
	}
	return f, nil
}

// AppendRequest implements [node.ForwardedRequest].
func (f *Forward) AppendRequest(b []byte) ([]byte, error) {
	if f.ownBurst() != nil {
		return appendBurst(b, f.followerRequest), nil
	}
	if f.isOwnCommand() {
		return appendForwardedCommand(b, f.followerRequest), nil
	}
	return EncodeForwarded(b, f.Request())
}

// isOwnCommand reports whether the request is a single command of a follower in this process.
func (f *Forward) isOwnCommand() bool {
	return f.followerRequest != nil && f.followerRequest.Kind == Propose && f.ownBurst() == nil
}

// Answer implements [node.ForwardedRequest].
func (f *Forward) Answer(encoded []byte) error {
	if err := f.answer(encoded); err != nil {
		return fmt.Errorf("raft: decoding the reply to a forwarded request: %w", err)
	}
	return nil
}

func (f *Forward) answer(encoded []byte) error {
	if f.ownBurst() != nil && len(encoded) > 0 && encoded[0] == kindBurstReplies {
		return f.answerBurst(encoded)
	}
	if result, ok := readForwardedResult(encoded); ok && f.isOwnCommand() {
		f.deliver(result)
		return nil
	}
	m, err := DecodeForwarded(encoded)
	if err != nil {
		return err
	}
	return f.Reply(m)
}

// Reply passes the leader's reply on to the follower. Any goroutine may call it, and it does not
// block. It returns an error if the message is no reply to the request.
func (f *Forward) Reply(m proto.Message) error {
	if f.followerRequest == nil {
		encoded, err := EncodeForwarded(nil, m)
		if err == nil {
			f.reply(encoded)
		}
		return err
	}
	reply, err := DecodeReply(f.followerRequest.Kind, m)
	if err == nil && reply.Rejected == nil && f.ownBurst() != nil {
		return errBurst
	}
	if err == nil {
		f.deliver(reply)
	}
	return err
}

// deliver answers the follower's request, or returns it to the follower.
func (f *Forward) deliver(reply Reply) {
	switch c := f.followerRequest; {
	case f.hasReply.Swap(true):
	case c.Burst() != nil:
		f.rejectBurst(reply.Rejected)
	case c.WaitsForLeader && reject.IsTransient(reply.Rejected):
		f.follower.PostUserMessage(&Returned{c, reply.Rejected})
	case c.Answered.CompareAndSwap(false, true):
		c.releaseAndDeliver(f.system, reply) // the leader has counted it in its metrics
	}
}

// Drop implements [node.ForwardedRequest].
func (f *Forward) Drop() {
	f.reject(reject.ForNow(raftpb.Code_UNREACHABLE, raftpb.Outcome_NOT_APPLIED,
		"this member cannot reach the leader; try again, or ask another member"))
}

// Request returns the request, so that the transport can authorize it.
func (f *Forward) Request() proto.Message {
	if f.followerRequest != nil {
		return f.followerRequest.ToMessage()
	}
	return f.message
}

// Deny rejects a request that the transport has not authorized.
func (f *Forward) Deny(reason error) { f.reject(denied(reason)) }

func denied(reason error) *raftpb.Rejected {
	return reject.New(raftpb.Code_DENIED, raftpb.Outcome_NOT_APPLIED, "%v", reason)
}

// TooLarge implements [node.ForwardedRequest].
func (f *Forward) TooLarge() {
	f.reject(reject.New(raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED,
		"the command is larger than the leader's transport accepts: "+
			"split it, or raise the limit there"))
}

// reject rejects the request, unless it has already been executed or rejected. It reports whether
// it has done so.
func (f *Forward) reject(rejected *raftpb.Rejected) bool {
	if !f.claimed.CompareAndSwap(false, true) {
		return false
	}
	if f.burst != nil {
		f.burst.request.Reject(nil, rejected)
	} else {
		f.OnReply(&Request{}, Reply{Rejected: rejected})
	}
	return true
}

// claim marks the Forward as handled, and decodes the request for the leader. It returns nil if the
// Forward was handled before, or if the follower's request is already answered.
func (f *Forward) claim() (*Request, *raftpb.Rejected) {
	if !f.claimed.CompareAndSwap(false, true) ||
		f.followerRequest != nil && f.followerRequest.Answered.Load() {
		return nil, nil
	}
	if f.burst != nil {
		return &f.burst.request, nil
	}
	if f.ownBurst() != nil { // both members are in this process
		answer := func(part []byte) { _ = f.answerBurst(part) }
		b, _ := decodeBurst(appendBurst(nil, f.followerRequest), answer)
		return &b.request, nil
	}
	c, rejected := Decode(nil, f.Request(), nil)
	if rejected != nil {
		return nil, rejected
	}
	c.Responder, c.NoForward, c.WaitsForLeader = f, true, false
	return c, nil
}

// OnReply implements [Responder].
func (f *Forward) OnReply(c *Request, r Reply) {
	if f.reply != nil && c.Kind == Propose && r.Rejected == nil {
		f.reply(encodeForwardedResult(c, &r))
		return
	}
	r.Rejected = withoutLocalPID(r.Rejected)
	_ = f.Reply(c.replyMessage(r).(proto.Message)) // it always is a reply to this request
}

// withoutLocalPID removes the PID of an actor system without remoting, which has no meaning in a
// different system.
func withoutLocalPID(r *raftpb.Rejected) *raftpb.Rejected {
	if r.GetLeaderPid().GetAddress() == delivery.NoAddress {
		r = proto.CloneOf(r)
		r.LeaderPid = nil
	}
	return r
}

// Bytes implements [node.ForwardedRequest].
func (f *Forward) Bytes() int { return f.bytes }
