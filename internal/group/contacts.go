package group

import (
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// splitAddresses returns the addresses in a list with commas.
func splitAddresses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// membersAt returns any member of a group at each address.
func membersAt(group string, addresses ...string) (members []*actor.PID) {
	for _, address := range addresses {
		members = append(members, actor.NewPID(address, raft.Name(group, 0)))
	}
	return members
}
