package raft

import (
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
)

// Groups returns the names of the groups that have a member in an actor system, in order.
func Groups(system *actor.ActorSystem) (groups []string) {
	for _, bucket := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
		bucket.IterCb(func(name string, _ any) {
			if parts := strings.Split(name, "/"); len(parts) == 3 && parts[0] == "raft" {
				groups = append(groups, parts[1])
			}
		})
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// Name returns the name of a member's actor. A client in another actor system can use id 0 for any
// member of the group in that system.
func Name(group string, id ID) string {
	return process.MemberName(group, id)
}
