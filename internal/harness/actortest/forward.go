package actortest

import (
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// NewForward returns a forwarded request that does not come from a follower.
func NewForward(message proto.Message, reply func(proto.Message)) *request.Forward {
	encoded, _ := request.EncodeForwarded(nil, message) // DecodeForward fails then
	f, err := request.DecodeForward(encoded, func(encoded []byte) {
		m, err := request.DecodeForwarded(encoded)
		if err != nil {
			panic(err)
		}
		reply(m)
	})
	if err != nil {
		panic(err)
	}
	return f.(*request.Forward)
}

// ThroughBytes makes of each forwarded request and its reply what a transport between processes
// would.
func ThroughBytes(e *node.PeerEnvelope) []*node.PeerEnvelope {
	copied := *e
	copied.Forwards = nil
	for _, f := range e.Forwards {
		encoded, err := f.AppendRequest(nil)
		if err != nil {
			panic(err)
		}
		there, err := request.DecodeForward(encoded, func(reply []byte) {
			if err := f.Answer(reply); err != nil {
				panic(err)
			}
		})
		if err != nil {
			panic(err)
		}
		copied.Forwards = append(copied.Forwards, there)
	}
	return []*node.PeerEnvelope{&copied}
}

// CopyOf returns a deep copy of a message.
func CopyOf(m proto.Message) proto.Message {
	encoded, err := proto.Marshal(m)
	if err != nil {
		panic(err)
	}
	decoded := m.ProtoReflect().New().Interface()
	if err := proto.Unmarshal(encoded, decoded); err != nil {
		panic(err)
	}
	return decoded
}
