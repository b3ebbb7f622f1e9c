package raftctl

import raft "example.com/raftactor/actor"

type transferCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"ID of the next leader."`
}

// Help implements [kong.HelpProvider].
func (*transferCommand) Help() string {
	return "The new leader stays whatever its priority, until it stalls or stops. The command " +
		"fails for a member that is set never to lead, or that is stalled while the leader is not."
}

func (c *transferCommand) Run(*printer) error {
	return c.change(func(client *groupClient) error {
		return client.TransferLeadership(client.ctx, raft.ID(c.ID))
	})
}
