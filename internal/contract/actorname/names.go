package actorname

import (
	"fmt"
	"path"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// MemberName returns the name of a member's actor. A client in another actor system can use id 0
// for any member of the group in that system.
func MemberName(group string, id node.ID) string { return fmt.Sprintf("raft/%s/%d", group, id) }

// GroupOf returns the group in the name of a member's actor.
func GroupOf(member *actor.PID) string { return path.Base(path.Dir(member.GetId())) }
