package main

import (
	"context"
	"path/filepath"
)

// These steps run the commands of the manual's scripts, with their timeouts.

var snapshotAll = step{
	name: "snapshot --all", excuse: noExcuse,
	work: func(_ context.Context, c *cluster) error {
		for id := 1; id <= founderCount; id++ {
			if err := c.raftctl("snapshot --all --timeout 10m --at", address(id)); err != nil {
				return err
			}
		}
		return nil
	},
}

var backUpAll = step{
	name: "backup --all", excuse: noExcuse,
	work: func(_ context.Context, c *cluster) error {
		backup := filepath.Join(c.dir, "backup")
		return c.raftctl("backup --all --timeout 10m --at", c.addresses(), backup)
	},
}

var rollingRestart = step{
	name: "rolling restart", excuse: stoppedProcess,
	work: func(_ context.Context, c *cluster) error {
		for id := 1; id <= founderCount; id++ {
			if err := restart(c, id); err != nil {
				return err
			}
		}
		return nil
	},
}

func restart(c *cluster, id int) error {
	if err := c.raftctl("process drain --wait --timeout 1m --at", address(id)); err != nil {
		return err
	}
	if err := c.raftctl("snapshot --all --timeout 10m --at", address(id)); err != nil {
		return err
	}
	if err := c.processes[id].stop(); err != nil {
		return err
	}
	if err := c.start(id); err != nil {
		return err
	}
	return c.raftctl("status --all --wait --without DIVERGED --timeout 10m --at", address(id))
}

var addProcess = step{
	name: "add an empty process", excuse: handovers,
	work: func(_ context.Context, c *cluster) error {
		if err := c.start(founderCount + 1); err != nil {
			return err
		}
		return c.raftctl("status --all --wait --joined --timeout 10m --at", c.addresses())
	},
}

// deleteGroups needs a dataset of values.
var deleteGroups = step{
	name: "delete the groups", excuse: stoppedMembers,
	work: func(ctx context.Context, c *cluster) error {
		names, err := c.client.(*valueClient).keepOnlyBystander(ctx)
		for _, name := range names {
			if err == nil {
				err = c.raftctl("groups delete --yes --at", c.addresses(), "--group", name)
			}
		}
		return err
	},
}

// retireProcess stops the process of addProcess for good. With grains, its replicas move first.
var retireProcess = step{
	name: "retire that process", excuse: removedProcess,
	work: func(_ context.Context, c *cluster) error {
		if err := c.processes[founderCount+1].stop(); err != nil {
			return err
		}
		delete(c.processes, founderCount+1)
		return c.raftctl("status --all --wait --timeout 10m --at", c.addresses())
	},
}
