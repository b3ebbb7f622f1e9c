package raftctl

import (
	"encoding/json"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

type membersCommand struct {
	observedGroup `embed:""`
	JSON          bool `help:"Print each member as a line of JSON."`
}

// Run prints the newest list of members that any member reports. Unlike status, it succeeds even if
// the group does not work.
func (c *membersCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error {
		g, err := client.statuses(client.ctx)
		if err != nil {
			return err
		}
		if !c.JSON {
			out.table(memberTable(g))
			return nil
		}
		for _, m := range g.Best.Members {
			address, _ := json.Marshal(m.Address) // cannot fail for this type
			out.line(`{"id":%d,"address":%s,"voter":%t,"leader":%t}`, m.Id, address, m.Voter,
				m.Id == g.Leader.GetId())
		}
		return nil
	})
}

type addCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"ID of the new member."`
	Address  string `arg:"" help:"Its address, as HOST:PORT."`
}

func (c *addCommand) Run(*printer) error {
	return c.change(func(client *groupClient) error {
		return client.AddMember(client.ctx, raft.ID(c.ID), c.Address)
	})
}

type promoteCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"ID of the member."`
}

func (c *promoteCommand) Run(*printer) error {
	return c.change(func(client *groupClient) error {
		return client.Promote(client.ctx, raft.ID(c.ID))
	})
}

type removeCommand struct {
	oneGroup `embed:""`
	ID       uint64 `arg:"" help:"ID of the member."`
	Force    bool   `help:"Remove it even if the group then has no quorum."`
}

func (c *removeCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		at, err := p.chooseGroup(c.Group)
		if err != nil {
			return err
		}
		client, release := p.client(c.Group, at)
		defer release()
		members := p.connectTo(c.Group, at)
		defer members.Disconnect()
		if c.Force {
			return members.Client().ForceRemoveMember(client.ctx, raft.ID(c.ID))
		}
		// The warning below needs the statuses. Fetch them during the removal: afterwards, the member at
		// --at may have stopped, and beforehand, a silent member would delay the removal.
		var g *verdict.Group
		var survey sync.WaitGroup
		survey.Go(func() { g, _ = p.statuses(c.Group, at) })
		start := time.Now()
		err = members.Remove(client.ctx, c.ID)
		took := time.Since(start)
		survey.Wait()
		isRemoved := func(m *raft.MemberInfo) bool { return m.Id == c.ID }
		if err == nil && (g == nil || mayNeedUnhealthyVoter(g, isRemoved, took)) {
			warnOfUnhealthyVoters(out, []string{c.Group})
		}
		return err
	})
}
