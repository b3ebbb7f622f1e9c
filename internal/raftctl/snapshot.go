package raftctl

import raft "example.com/raftactor/actor"

type snapshotCommand struct {
	oneGroup `embed:""`
	JSON     bool `help:"Print the member and the index as JSON."`
}

// snapshotJSON is the result of a snapshot or a backup, for scripts.
const snapshotJSON = `{"member":%d,"index":%d}`

func (c *snapshotCommand) Run(out *printer) error {
	return c.change(func(client *groupClient) error {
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
