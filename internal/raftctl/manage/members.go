package manage

import (
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// AddMember is the command "members add".
type AddMember struct {
	dial.OneGroup `embed:""`
	ID            uint64 `arg:"" help:"ID of the new member."`
	Address       string `arg:"" help:"Its address, as HOST:PORT."`
}

// Run executes the command. The parser calls it.
func (c *AddMember) Run(*print.Printer) error {
	return c.Change(func(client *dial.GroupClient) error {
		return client.AddMember(client.Ctx, raft.ID(c.ID), c.Address)
	})
}

// PromoteMember is the command "members promote".
type PromoteMember struct {
	dial.OneGroup `embed:""`
	ID            uint64 `arg:"" help:"ID of the member."`
}

// Run executes the command. The parser calls it.
func (c *PromoteMember) Run(*print.Printer) error {
	return c.Change(func(client *dial.GroupClient) error {
		return client.Promote(client.Ctx, raft.ID(c.ID))
	})
}

// RemoveMember is the command "members remove".
type RemoveMember struct {
	dial.OneGroup `embed:""`
	ID            uint64 `arg:"" help:"ID of the member."`
	Force         bool   `help:"Remove it even if the group then has no quorum."`
}

// Run executes the command. The parser calls it.
func (c *RemoveMember) Run(out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) error {
		at, err := p.ChooseGroup(c.Group)
		if err != nil {
			return err
		}
		client, release := p.Client(c.Group, at)
		defer release()
		members := p.ConnectTo(c.Group, at)
		defer members.Disconnect()
		if c.Force {
			return members.Client().ForceRemoveMember(client.Ctx, raft.ID(c.ID))
		}
		// The warning below needs the statuses. Fetch them during the removal: afterwards, the
		// member at --at may have stopped, and beforehand, a silent member would delay the removal.
		var g *verdict.Group
		var asking sync.WaitGroup
		asking.Go(func() { g, _ = p.Statuses(c.Group, at) })
		start := time.Now()
		err = members.Remove(client.Ctx, c.ID)
		took := time.Since(start)
		asking.Wait()
		isRemoved := func(m *raft.MemberInfo) bool { return m.Id == c.ID }
		if err == nil && (g == nil || mayNeedUnhealthyVoter(g, isRemoved, took)) {
			warnOfUnhealthyVoters(out, []string{c.Group})
		}
		return err
	})
}
