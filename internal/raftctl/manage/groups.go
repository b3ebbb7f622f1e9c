package manage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/raftpb"
)

// List is the command "groups list".
type List struct {
	dial.Connection `embed:""`
}

// Run executes the command. The parser calls it.
func (c *List) Run(out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) error {
		found, err := p.GroupsAt(p.At)
		if err != nil {
			return err
		}
		p.WarnOfUnlisted(out)
		for _, name := range slices.Sorted(maps.Keys(found)) {
			out.Line("%s", name)
			if err := p.FailureOf(name, found[name]); err != nil {
				out.Note("group %q: %v", name, err)
			}
		}
		return nil
	})
}

// Delete is the command "groups delete".
type Delete struct {
	dial.OneGroup `embed:""`
	Yes           bool `help:"Delete the group. Without it, the command only describes it."`
	Force         bool `help:"Delete the members that reply, even without a leader."`
}

// Help implements [kong.HelpProvider].
func (*Delete) Help() string {
	return "The group must have a leader, unless it has none because too many members have " +
		"failed. A member that is down deletes its data when it reaches another process of the " +
		"group again.\n\n" +
		"--force is for a group that was never bootstrapped, or has lost its quorum for good. " +
		"If a quorum is only cut off, it continues the group for some time. To delete a member " +
		"that is left over from a recovery, a restore or a deletion, name only its address in --at."
}

// Run executes the command. The parser calls it.
func (c *Delete) Run(out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) error {
		p.Scope = raftpb.ListGroups_STORED // for explainClosed
		choose := p.ChooseGroup
		if c.Force {
			choose = p.ChooseForcedDeletion
		}
		at, err := choose(c.Group)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
		defer cancel()
		member := p.ConnectTo(c.Group, at)
		defer member.Disconnect()
		if !c.Yes {
			return c.explainClosed(p, c.describe(ctx, out, member))
		}
		missed, err := member.Delete(ctx, c.Force)
		if err != nil {
			return c.explainClosed(p, err)
		}
		out.Line("The group %q is deleted.", c.Group)
		for _, m := range missed {
			out.Line("Member %d at %s has not confirmed it, and may still have its data.", m.Id,
				m.Address)
		}
		return nil
	})
}

// explainClosed adds the remedy to an error, if processes in --at have closed the group. Only a
// running member can delete its data.
func (c *Delete) explainClosed(p *dial.Processes, err error) error {
	if !errors.Is(err, raft.ErrStopped) {
		return err
	}
	_, _ = p.GroupsAt(p.At) // a process that does not answer has no sightings
	var at []string
	for _, s := range p.Sightings() {
		if s.Name == c.Group && !s.HasLeft {
			at = append(at, s.Address)
		}
	}
	if len(at) == 0 {
		return err
	}
	return fmt.Errorf("%w; the group is stored at %s, but not open: let the program open it, and "+
		"then delete it", err, strings.Join(at, ", "))
}

// describe prints what --yes would delete.
func (c *Delete) describe(ctx context.Context, out *print.Printer, member group.Outsider) error {
	status, err := member.LastStatus(ctx)
	if err != nil {
		return err
	}
	var addresses []string
	for _, m := range status.Members {
		addresses = append(addresses, m.Address)
	}
	out.Line("The group %q has entries up to index %d, and members at %s.\nNothing has been "+
		"changed. To delete it with its data, repeat the command with --yes.", c.Group,
		status.LastIndex, strings.Join(addresses, ", "))
	return nil
}
