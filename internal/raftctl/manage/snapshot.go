package manage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// Snapshot is the command "snapshot".
type Snapshot struct {
	dial.Connection `embed:""`
	dial.Selection  `embed:""`
	JSON            bool `help:"Print the member and the index as JSON."`
}

// Help implements [kong.HelpProvider].
func (*Snapshot) Help() string {
	return "After a restart, a member applies only the commands that follow its snapshot. With " +
		"--all, --at names one process, and each of its members takes a snapshot, for which it " +
		"has the time of --timeout. A member that has failed is named, and left out."
}

// Run executes the command. The parser calls it.
func (c *Snapshot) Run(out *print.Printer) error {
	if c.All {
		one := oneProcess{c.Connection}
		return one.use(func(_ context.Context, p *dial.Processes, at string) error {
			return c.takeAll(out, p, at)
		})
	}
	return c.Connect(func(p *dial.Processes) error {
		at, err := p.ChooseGroup(c.Group)
		if err != nil {
			return err
		}
		return c.take(out, p, c.Group, at...)
	})
}

// takeAll makes each member of a process take a snapshot. They do so one at a time, because each
// may need memory for a copy of its state.
func (c *Snapshot) takeAll(out *print.Printer, p *dial.Processes, address string) error {
	list, err := p.List(address)
	if err != nil {
		return err
	}
	taken, failures, step := 0, 0, out.Progress("taking snapshots", len(list.Names))
	for k, name := range list.Names {
		if list.Groups[k].Failure != "" {
			out.Note("group %q: the member has failed, and takes no snapshot", name)
		} else if err := c.take(out, p, name, address); err == nil {
			taken++
		} else if !errors.Is(err, raft.ErrStopped) || !hasClosed(p, name, address) {
			out.Note("group %q: %v", name, err)
			failures++
		}
		step()
	}
	if failures > 0 {
		return fmt.Errorf("the snapshot has failed for %d of %s at %s: remove the cause above, or "+
			"raise --timeout", failures, print.Count(len(list.Names), "group"), address)
	}
	if !c.JSON {
		out.Line("%s has current snapshots of %s.", address, print.Count(taken, "group"))
	}
	return nil
}

// take makes the first member of a group that answers at the addresses take a snapshot.
func (c *Snapshot) take(out *print.Printer, p *dial.Processes, name string, at ...string) error {
	client, release := p.Client(name, at)
	defer release()
	member, status, err := client.First(func(*raft.Status) error { return nil })
	if err != nil {
		return err
	}
	index, err := client.TakeSnapshot(client.Ctx, member)
	if err != nil {
		return err
	}
	switch {
	case c.JSON && c.All:
		out.Line(print.GroupSnapshotJSON, name, status.Id, index)
	case c.JSON:
		out.Line(print.SnapshotJSON, status.Id, index)
	case !c.All:
		out.Line("member %d has a snapshot of all commands up to index %d", status.Id, index)
	}
	return nil
}

// hasClosed reports whether a process no longer lists a group, as after the move of a partition.
func hasClosed(p *dial.Processes, name, address string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), p.Patience())
	defer cancel()
	list, err := group.ListAt(ctx, p.System, address)
	return err == nil && !slices.Contains(list.Names, name)
}
