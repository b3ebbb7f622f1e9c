package raftctl

import raft "example.com/raftactor/actor"

type transferCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"Number of the next leader."`
}

func (c *transferCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.TransferLeadership(client.ctx, raft.ID(c.ID))
	})
}
