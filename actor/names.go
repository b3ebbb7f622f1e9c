package raft

import (
	"example.com/raftactor/internal/contract/actorname"
)

// Name returns the name of a member's actor, for actor.NewPID(address, name). A sender in another
// actor system can use the ID 0, which means any member of the group at that address. If an actor
// watches a member, Terminated contains the PID that the actor passed to Watch.
//
// Actor names of the form raft/GROUP/NUMBER, and the names below them, are reserved for members.
func Name(group string, id ID) string {
	return actorname.MemberName(group, id)
}
