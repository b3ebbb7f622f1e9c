package request

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/wire/quickpb"
	"example.com/raftactor/raftpb"
)

// forwardedKinds are the requests that a follower forwards, and the replies to them. An encoded
// message starts with its position in this list.
var forwardedKinds = []proto.Message{
	(*raftpb.Propose)(nil),
	(*raftpb.OpenSession)(nil),
	(*raftpb.ChangeMembers)(nil),
	(*raftpb.TransferLeadership)(nil),
	(*raftpb.Rejected)(nil),
	(*raftpb.Proposed)(nil),
	(*raftpb.SessionOpened)(nil),
	(*raftpb.MembersChanged)(nil),
	(*raftpb.LeadershipTransferred)(nil),
}

// These are the positions of a command and its result.
const kindPropose, kindProposed = 0, 5

// EncodeForwarded appends the encoding of a request or reply.
func EncodeForwarded(b []byte, m proto.Message) ([]byte, error) {
	for kind, k := range forwardedKinds {
		if k.ProtoReflect().Type() == m.ProtoReflect().Type() {
			return proto.MarshalOptions{}.MarshalAppend(append(b, byte(kind)), m)
		}
	}
	return b, fmt.Errorf("raft: encoding a %T: no member forwards it", m)
}

// DecodeForwarded decodes a request or reply.
func DecodeForwarded(b []byte) (proto.Message, error) {
	if len(b) == 0 || int(b[0]) >= len(forwardedKinds) { // a newer version may have other kinds
		return nil, errors.New("unknown kind of message")
	}
	if b[0] == kindPropose {
		return quickpb.DecodePropose(b[1:])
	}
	m := forwardedKinds[b[0]].ProtoReflect().New().Interface()
	return m, proto.Unmarshal(b[1:], m)
}

// appendForwardedCommand is EncodeForwarded for a command, without a message on the heap.
func appendForwardedCommand(b []byte, c *Request) []byte {
	var m raftpb.Propose
	c.fillPropose(&m)
	return quickpb.AppendPropose(append(b, kindPropose), &m)
}

// encodeForwardedResult is EncodeForwarded for the result of a command, without a message on the
// heap.
func encodeForwardedResult(c *Request, r *Reply) []byte {
	const usualFieldBytes = 16
	m, b := c.proposed(r), make([]byte, 0, usualFieldBytes+len(r.Result))
	return quickpb.AppendProposed(append(b, kindProposed), &m)
}

// readForwardedResult decodes the usual result of a command. Any other reply needs DecodeForwarded.
func readForwardedResult(b []byte) (r Reply, ok bool) {
	var m raftpb.Proposed
	if len(b) == 0 || b[0] != kindProposed || !quickpb.ReadProposed(b[1:], &m) {
		return Reply{}, false
	}
	return decodeProposed(&m), true
}
