package group

import (
	"slices"
	"strings"
	"unicode"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// splitAddresses returns the addresses in a list with commas.
func splitAddresses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// membersAt returns any member of a group at each address.
func membersAt(group string, addresses ...string) (members []*actor.PID) {
	for _, address := range addresses {
		members = append(members, actor.NewPID(address, raft.Name(group, 0)))
	}
	return members
}

// contacts returns the addresses at which other members may run.
func (cfg Config) contacts() []string {
	addresses := splitAddresses(cfg.Join)
	for _, founder := range cfg.Founders {
		if founder.Address != cfg.Address && !slices.Contains(addresses, founder.Address) {
			addresses = append(addresses, founder.Address)
		}
	}
	return addresses
}
