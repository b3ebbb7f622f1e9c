package request

import (
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
)

// Without a leader, a member holds an actor's request until its timeout, but returns a client's
// request early, so that the client can try a different member. A client in the member's own actor
// system sends a [Request], whose field WaitsForLeader is false. A client in a different system
// sends a protobuf message, which has no such field. The name of the sender marks these messages
// instead.

// RemoteClientName is the name from which delivery.RandomName makes the sender of a client's
// messages to other actor systems. It is a part of the protocol, and must not change.
const RemoteClientName = "replies"

// isRemoteClient reports whether a sender is a client in a different actor system.
func isRemoteClient(system *actor.ActorSystem, sender *actor.PID) bool {
	return strings.HasPrefix(sender.GetId(), "raft-"+RemoteClientName+"$") &&
		!delivery.IsLocal(system, sender)
}
