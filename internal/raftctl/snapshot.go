package raftctl

import (
	"context"
	"errors"
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
)

type snapshotCommand struct {
	connection `embed:""`
	selection  `embed:""`
	JSON       bool `help:"Print the member and the index as JSON."`
}

// Help implements [kong.HelpProvider].
func (*snapshotCommand) Help() string {
	return "After a restart, a member applies only the commands that follow its snapshot. With " +
		"--all, --at names one process, and each of its members takes a snapshot, for which it " +
		"has the time of --timeout. A member that has failed is named, and left out."
}

// snapshotJSON is the result of a snapshot or a backup, for scripts.
const snapshotJSON = `{"member":%d,"index":%d}`

func (c *snapshotCommand) Run(out *printer) error {
	if c.All {
		return oneProcess{c.connection}.use(func(_ context.Context, p *processes, at string) error {
			return c.takeAll(out, p, at)
		})
	}
	return oneGroup{c.connection, c.Group}.change(func(client *groupClient) error {
		member, status, err := client.first(func(*raft.Status) error { return nil })
		if err != nil {
			return err
		}
		index, err := client.TakeSnapshot(client.ctx, member)
		switch {
		case err != nil:
		case c.JSON:
			out.line(snapshotJSON, status.Id, index)
		default:
			out.line("member %d has a snapshot of all commands up to index %d", status.Id, index)
		}
		return err
	})
}

// takeAll makes each member of a process take a snapshot. They do so one at a time, because each
// may need memory for a copy of its state.
func (c *snapshotCommand) takeAll(out *printer, p *processes, address string) error {
	list, err := p.list(address)
	if err != nil {
		return err
	}
	taken, failures, step := 0, 0, out.progress("taking snapshots", len(list.Names))
	for k, name := range list.Names {
		if list.Groups[k].Failure != "" {
			out.note("group %q: the member has failed, and takes no snapshot", name)
		} else if err := c.takeOne(out, p, name, address); err == nil {
			taken++
		} else if !errors.Is(err, raft.ErrStopped) || !p.hasClosed(name, address) {
			out.note("group %q: %v", name, err)
			failures++
		}
		step()
	}
	if failures > 0 {
		return fmt.Errorf("the snapshot has failed for %d of %s at %s: remove the cause above, or "+
			"raise --timeout", failures, count(len(list.Names), "group"), address)
	}
	if !c.JSON {
		out.line("%s has current snapshots of %s.", address, count(taken, "group"))
	}
	return nil
}

// takeOne is the step of takeAll for one group.
func (c *snapshotCommand) takeOne(out *printer, p *processes, name, address string) error {
	client, release := p.client(name, []string{address})
	defer release()
	member, status, err := client.first(func(*raft.Status) error { return nil })
	if err != nil {
		return err
	}
	index, err := client.TakeSnapshot(client.ctx, member)
	if err == nil && c.JSON {
		out.line(`{"group":%q,"member":%d,"index":%d}`, name, status.Id, index)
	}
	return err
}

// hasClosed reports whether a process no longer lists a group, as after the move of a partition.
func (p *processes) hasClosed(name, address string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), p.patience())
	defer cancel()
	list, err := group.ListAt(ctx, p.system, address)
	return err == nil && !slices.Contains(list.Names, name)
}
