package group

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
)

// membersAt returns any member of a group at each address.
func membersAt(group string, addresses ...string) (members []*actor.PID) {
	for _, address := range addresses {
		members = append(members, actor.NewPID(address, raft.Name(group, 0)))
	}
	return members
}

// contacts returns the addresses at which other members may run.
func (cfg Config) contacts() []string {
	addresses := host.SplitList(cfg.Join)
	for _, founder := range cfg.Founders {
		if founder.Address != cfg.Address && !slices.Contains(addresses, founder.Address) {
			addresses = append(addresses, founder.Address)
		}
	}
	return addresses
}
