package raftctl

import (
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
)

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

func (c *removeCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		client, release := p.client(c.Group, p.At)
		defer release()
		if c.Force {
			return client.ForceRemoveMember(client.ctx, raft.ID(c.ID))
		}
		members := p.connectTo(c.Group, p.At)
		defer members.Disconnect()
		// After its removal, the member at --at may stop. A silent member must not delay it.
		var g *verdict.Group
		var survey sync.WaitGroup
		survey.Go(func() { g, _ = p.statuses(c.Group, p.At) })
		err := members.Remove(client.ctx, c.ID)
		survey.Wait()
		isRemoved := func(m *raft.MemberInfo) bool { return m.Id == c.ID }
		if err == nil && (g == nil || mayLackRoom(g, isRemoved)) {
			warnOfRoom(out, []string{c.Group})
		}
		return err
	})
}

// mayLackRoom reports whether the voters that remain after a removal need one whose disk is nearly
// full, or that has not answered. The leader rejects a removal only for a disk that is full.
func mayLackRoom(g *verdict.Group, isRemoved func(*raft.MemberInfo) bool) bool {
	voters, roomy, doubtful := slices.DeleteFunc(raftstatus.Voters(g.Best), isRemoved), 0, 0
	for _, m := range voters {
		if s := g.Answers[m.Id]; s == nil || raftstatus.Has(s, raft.Problem_DISK_NEARLY_FULL) {
			doubtful++
		} else if g.FaultOf(m).Stores() {
			roomy++
		}
	}
	return doubtful > 0 && roomy <= len(voters)/2
}

func warnOfRoom(out *printer, groups []string) {
	if len(groups) > 0 {
		out.note("check the status of %s whose majority needs a voter that reports "+
			"DISK_NEARLY_FULL, or has not answered raftctl: %s", count(len(groups), "group"),
			firstNames(groups))
	}
}
