package request

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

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
	m := forwardedKinds[b[0]].ProtoReflect().New().Interface()
	return m, proto.Unmarshal(b[1:], m)
}
