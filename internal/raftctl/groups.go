package raftctl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
	"example.com/raftactor/raftpb"
)

type listGroupsCommand struct {
	connection `embed:""`
}

func (c *listGroupsCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		found, err := p.groupsAt(p.At)
		if err != nil {
			return err
		}
		p.warnOfUnlisted(out)
		for _, name := range slices.Sorted(maps.Keys(found)) {
			out.line("%s", name)
			if err := p.failureOf(name, found[name]); err != nil {
				out.note("group %q: %v", name, err)
			}
		}
		return nil
	})
}

type storedGroupsCommand struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use."`
}

func (c *storedGroupsCommand) Run(out *printer) error {
	store, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	var names []string
	for _, m := range store.Members {
		if !rescue.IsDeleted(rescue.Survivor{MemberInfo: m}, c.Dir) {
			names = append(names, m.Group)
		}
	}
	if resources.IsRepaired(c.Dir) {
		loss := rescue.OpenLoss(c.Dir)
		if loss.HiddenIn != "" {
			out.note("groups may be missing: the corruption in %s may hide names", loss.HiddenIn)
		}
		for _, v := range loss.Members {
			if !slices.Contains(names, v.Group) {
				names = append(names, v.Group)
				out.note("only %s has the group %q, which the store has lost in a repair", v.Dir,
					v.Group)
			}
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		out.line("%s", name)
	}
	if !store.OK() {
		return fmt.Errorf("%s is corrupted, so groups may be missing: see raftctl wal verify",
			c.Dir)
	}
	return nil
}

type deleteCommand struct {
	oneGroup `embed:""`
	Yes      bool `help:"Delete the group. Without it, the command only describes it."`
	Force    bool `help:"Delete the members that reply, even without a leader."`
}

// Help implements [kong.HelpProvider].
func (*deleteCommand) Help() string {
	return "The group must have a leader, unless it has none because too many members have " +
		"failed. A member that is down deletes its data when it reaches another process of the " +
		"group again.\n\n" +
		"--force is for a group that was never bootstrapped, or has lost its quorum for good. " +
		"If a quorum is only cut off, it continues the group for some time. To delete a member " +
		"that is left over from a recovery, a restore or a deletion, name only its address in --at."
}

func (c *deleteCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		p.scope = raftpb.ListGroups_STORED // for explainClosed
		choose := p.chooseGroup
		if c.Force {
			choose = p.chooseForcedDeletion
		}
		at, err := choose(c.Group)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
		defer cancel()
		member := p.connectTo(c.Group, at)
		defer member.Disconnect()
		if !c.Yes {
			return c.explainClosed(p, c.describe(ctx, out, member))
		}
		missed, err := member.Delete(ctx, c.Force)
		if err != nil {
			return c.explainClosed(p, err)
		}
		out.line("The group %q is deleted.", c.Group)
		for _, m := range missed {
			out.line("Member %d at %s has not confirmed it, and may still have its data.", m.Id,
				m.Address)
		}
		return nil
	})
}

// explainClosed adds the remedy to an error, if processes in --at have closed the group. Only a
// running member can delete its data.
func (c *deleteCommand) explainClosed(p *processes, err error) error {
	if !errors.Is(err, raft.ErrStopped) {
		return err
	}
	_, _ = p.groupsAt(p.At) // a process that does not answer has no sightings
	var at []string
	for _, s := range p.sightings() {
		if s.name == c.Group && !s.hasLeft {
			at = append(at, s.address)
		}
	}
	if len(at) == 0 {
		return err
	}
	return fmt.Errorf("%w; the group is stored at %s, but not open: let the program open it, and "+
		"then delete it", err, strings.Join(at, ", "))
}

// describe prints what --yes would delete.
func (c *deleteCommand) describe(ctx context.Context, out *printer, member group.Outsider) error {
	status, err := member.LastStatus(ctx)
	if err != nil {
		return err
	}
	var addresses []string
	for _, m := range status.Members {
		addresses = append(addresses, m.Address)
	}
	out.line("The group %q has entries up to index %d, and members at %s.\nNothing has been "+
		"changed. To delete it with its data, repeat the command with --yes.", c.Group,
		status.LastIndex, strings.Join(addresses, ", "))
	return nil
}
