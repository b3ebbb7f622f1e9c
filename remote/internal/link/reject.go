package link

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// NewRejected returns a rejection with the tag of a message, which may be nil.
func NewRejected(message proto.Message, code raftpb.Code, outcome raftpb.Outcome,
	detail string,
) *raftpb.Rejected {
	r := &raftpb.Rejected{Code: code, Outcome: outcome, Detail: strings.ToValidUTF8(detail, "?")}
	if tagged, ok := message.(interface{ GetTag() uint64 }); ok {
		r.Tag = tagged.GetTag()
	}
	return r
}

// Deny returns the rejection of a request that its sender must not send.
func Deny(request proto.Message, reason error) *raftpb.Rejected {
	return NewRejected(request, raftpb.Code_DENIED, raftpb.Outcome_NOT_APPLIED, reason.Error())
}

// rejectNil replies to a nil request as a member in this system does.
func (t *Transport) rejectNil(to *actor.PID, posted any) {
	_, request, sender := actor.UnwrapEnvelope(posted)
	if sender == nil {
		delivery.SendDeadLetter(t.cfg.Actors, to, posted)
		return
	}
	t.cfg.Send(sender, NewRejected(nil, raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED,
		fmt.Sprintf("%T is nil", request)))
}

// lostReply returns the rejection that takes the place of a reply. The request may have taken
// effect.
func lostReply(reply proto.Message, code raftpb.Code, format string, args ...any) *raftpb.Rejected {
	return NewRejected(reply, code, raftpb.Outcome_UNKNOWN, fmt.Sprintf(format, args...))
}

func (c *conn) replyTooLarge(reply proto.Message, size int) *raftpb.Rejected {
	return lostReply(reply, raftpb.Code_TOO_LARGE, "the reply has %d bytes, and the receiving "+
		"system accepts %d: raise its CommandBytesMax", size, c.itemBytesMax())
}

// These are the first bytes of two answers to a forwarded request: a Rejected, and replies to the
// commands of a burst.
const forwardedRejected, forwardedReplies = 4, 10

// rejectAnswer returns the answer that takes the place of an oversized one. If that is the reply to
// one command of a burst, only that command is rejected. A large reply always travels alone.
func rejectAnswer(oversized []byte, rejected *raftpb.Rejected) []byte {
	encoded, _ := proto.Marshal(rejected) // its text is valid
	if oversized[0] != forwardedReplies {
		return append([]byte{forwardedRejected}, encoded...)
	}
	position, _ := binary.Uvarint(oversized[1:])
	data := append(binary.AppendUvarint([]byte{forwardedReplies}, position), 0)
	return append(binary.AppendUvarint(data, uint64(len(encoded))), encoded...)
}

// rejectTooLarge handles an item that exceeds the other side's limit. If the item is a reply, it
// puts a rejection into the frame instead.
func (c *conn) rejectTooLarge(f *coder, i *item, size int) {
	switch {
	case i.reply != nil:
		c.encode(f, &item{message: i.message, reply: c.replyTooLarge(i.reply, size)})
	case i.answer != nil:
		data := rejectAnswer(i.answer.data, c.replyTooLarge(nil, size))
		c.encode(f, &item{answer: &answer{i.answer.number, data}})
	case i.message != nil && c.isDialed && i.message.from != "":
		request, _ := DecodeMessage(i.message.name, i.message.data)
		c.peer.deliverReply(i.message.from, i.message.requestID, NewRejected(request,
			raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED,
			fmt.Sprintf("the request has %d bytes, and the other system accepts %d",
				len(i.message.data), c.itemBytesMax())), i.message.headers)
	case i.message != nil && c.isDialed:
		c.peer.undelivered(i.message)
	case i.envelope != nil:
		for _, forward := range i.envelope.Forwards {
			forward.TooLarge()
		}
		for _, m := range i.envelope.Messages {
			i.sender.call(func(inbox node.Receiver) { inbox.TooLarge(m) })
		}
	}
}
