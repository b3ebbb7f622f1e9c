package raftctl

import raft "example.com/raftactor/actor"

type addCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"Number of the new member."`
	Address  string `arg:"" help:"Its address, as HOST:PORT."`
}

func (c *addCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.AddMember(client.ctx, raft.ID(c.ID), c.Address)
	})
}

type promoteCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"Number of the member."`
}

func (c *promoteCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.Promote(client.ctx, raft.ID(c.ID))
	})
}

type removeCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"Number of the member."`
	Force    bool   `help:"Also if the group then waits for voters to start."`
}

func (c *removeCommand) Run(*printer) error {
	return c.connect(func(p *processes) error {
		client, release := p.client(c.Group, p.At)
		defer release()
		if c.Force {
			return client.ForceRemoveMember(client.ctx, raft.ID(c.ID))
		}
		members := p.connectTo(c.Group, p.At)
		defer members.Disconnect()
		return members.Remove(client.ctx, c.ID)
	})
}
