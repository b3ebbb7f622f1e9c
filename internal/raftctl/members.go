package raftctl

import (
	"slices"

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
		if err := members.Remove(client.ctx, c.ID); err != nil {
			return err
		}
		isRemoved := func(m *raft.MemberInfo) bool { return m.Id == c.ID }
		if g, err := p.statuses(c.Group, p.At); err == nil && needsNearlyFullDisk(g, isRemoved) {
			warnOfNearlyFullDisks(out, []string{c.Group})
		}
		return nil
	})
}

// needsNearlyFullDisk reports whether the voters that remain after a removal have no majority
// without a nearly full disk. The leader rejects a removal only for a disk that is full.
func needsNearlyFullDisk(g *verdict.Group, isRemoved func(*raft.MemberInfo) bool) bool {
	voters, roomy, nearlyFull := slices.DeleteFunc(raftstatus.Voters(g.Best), isRemoved), 0, 0
	for _, m := range voters {
		if s := g.Answers[m.Id]; s != nil && raftstatus.Has(s, raft.Problem_DISK_NEARLY_FULL) {
			nearlyFull++
		} else if confirmedFault(g, m).Stores() {
			roomy++
		}
	}
	return nearlyFull > 0 && roomy <= len(voters)/2
}

func warnOfNearlyFullDisks(out *printer, groups []string) {
	if len(groups) > 0 {
		out.note("enlarge the disks that report DISK_NEARLY_FULL, because the majority of %s "+
			"needs one of them: %s", count(len(groups), "group"), firstNames(groups))
	}
}
