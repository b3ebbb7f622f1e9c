package raftremote

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/remote/internal/link"
)

// Identity is the verified identity of another system. It is empty with Config.Insecure.
type Identity = link.Identity

// Request is a request from another system to a raft actor.
type Request = link.Request

// AuthorizeByRole is the default of Config.Authorize. Members and clients may use a group: propose,
// query, subscribe, and read its status. Only systems with a member's certificate may change the
// members, transfer the leadership, and take and read snapshots.
func AuthorizeByRole(from Identity, r Request) error {
	if from.System != "" || !isAdministrative(r.Message) {
		return nil
	}
	return fmt.Errorf("%s needs a member's certificate, with the URI raft://%s/SYSTEM; or set "+
		"Config.Authorize at the member's system", proto.MessageName(r.Message).Name(),
		from.Cluster)
}

func isAdministrative(m proto.Message) bool {
	switch proto.MessageName(m) {
	case "raftactor.v1.ChangeMembers", "raftactor.v1.TransferLeadership",
		"raftactor.v1.TakeSnapshot", "raftactor.v1.ReadSnapshot":
		return true
	default:
		return false
	}
}
