package raft

import (
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
)

// Groups returns the sorted names of the groups that have a member in an actor system.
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

// Name returns the name of a member's actor, for actor.NewPID(address, name). A sender in another
// actor system can use the ID 0, which means any member of the group at that address. If an actor
// watches a member, Terminated contains the PID that the actor passed to Watch.
//
// Actor names of the form raft/GROUP/NUMBER, and the names below them, are reserved for members.
func Name(group string, id ID) string {
	return process.MemberName(group, id)
}
