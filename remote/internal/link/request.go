package link

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/node"
)

// A Request is a request of an actor or client in another system to a raft actor.
type Request struct {
	// Group and Member are the receiver.
	Group  string
	Member node.ID
	// Message is the request, for example a *raft.Propose.
	Message proto.Message
}

// Check returns an error if another system must not send a request to a raft actor.
func (t *Transport) Check(from Identity, to string, request proto.Message) error {
	m := t.memberNamed(to)
	if m == nil {
		return fmt.Errorf("there is no member %s in this system", to)
	}
	return t.cfg.Authorize(from, Request{m.group, m.id, request})
}

// DecodeRequest decodes a request to a raft actor. Unlike replies, requests have no lists, so they
// need little more memory than bytes.
func DecodeRequest(name string, data []byte) (proto.Message, error) {
	switch protoreflect.FullName(name).Name() {
	case "Propose", "OpenSession", "Query", "AwaitReady", "Subscribe", "GrantCredit", "Unsubscribe",
		"ChangeMembers", "TransferLeadership", "TakeSnapshot", "ReadSnapshot", "GetStatus":
		return DecodeMessage(name, data)
	}
	return nil, fmt.Errorf("%q is no request that this version knows", name)
}
