package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"
)

// fullLog has the light load take the logs beyond their limit. Each store then asks all its members
// for a snapshot at once, and these share a volume with the log.
var fullLog = scenario{
	name:      "full-log",
	size:      size{groups: 100, stateMiB: 2, segmentMiB: 64},
	quickSize: size{groups: 4, stateMiB: 2, segmentMiB: 4},
	prepare:   fillLogs,
	work:      awaitSnapshots,
}

const (
	// segmentsMax is the default of persist.Options.SegmentsMax.
	segmentsMax = 16
	// marginMiB is about the room that fillLogs leaves for the light load.
	marginMiB = 3
	// releaseTime lets the stores release their old segments, which is a part of the work.
	releaseTime = 2 * time.Second
)

// fillLogs writes until the last segment within the limit is nearly full. The light load alone
// would need an hour.
func fillLogs(ctx context.Context, c *cluster) error {
	const commandsPerMiB = 4
	command, group := make([]byte, 1<<20/commandsPerMiB), 0
	for leftMiB := c.size.segmentMiB - marginMiB; leftMiB > 0; {
		var calls errgroup.Group
		for range commandsPerMiB {
			group = (group + 1) % c.size.groups
			client := c.clients[group]
			calls.Go(func() error { return propose(ctx, client, command) })
		}
		if err := calls.Wait(); err != nil {
			return err
		}
		segments, err := filepath.Glob(filepath.Join(c.processes[0].store.Dir(), "*.wal"))
		if err != nil {
			return err
		}
		if len(segments) >= segmentsMax {
			leftMiB--
		}
	}
	return nil
}

// awaitSnapshots returns when each member of each group has saved a snapshot.
func awaitSnapshots(ctx context.Context, c *cluster) error {
	if early := c.witness.membersWithSnapshot(); early > 0 {
		return fmt.Errorf("%d members have taken their snapshots before the light load: "+
			"fillLogs must stop earlier", early)
	}
	for want := processCount * c.size.groups; c.witness.membersWithSnapshot() < want; {
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return fmt.Errorf("%d of %d members have saved a snapshot: %w",
				c.witness.membersWithSnapshot(), want, err)
		}
	}
	return pause(ctx, releaseTime)
}
