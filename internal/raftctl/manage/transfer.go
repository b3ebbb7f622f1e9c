package manage

import (
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// Transfer is the command "transfer".
type Transfer struct {
	dial.OneGroup `embed:""`
	ID            uint64 `arg:"" help:"ID of the next leader."`
}

// Help implements [kong.HelpProvider].
func (*Transfer) Help() string {
	return "The new leader stays whatever its priority, until it stalls or stops. The command " +
		"fails for a member that is set never to lead, or that is stalled while the leader is not."
}

// Run executes the command. The parser calls it.
func (c *Transfer) Run(*print.Printer) error {
	return c.Change(func(client *dial.GroupClient) error {
		return client.TransferLeadership(client.Ctx, raft.ID(c.ID))
	})
}
