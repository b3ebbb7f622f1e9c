package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/raftactor/internal/platform/retry"
)

const (
	// segmentsMax is the default of persist.Options.SegmentsMax.
	segmentsMax = 16
	// marginMiB is about the room that fillLogs leaves for the light load.
	marginMiB = 3
)

// fillLogs writes until the last segment within the limit is nearly full. The light load alone
// would need an hour.
func fillLogs(ctx context.Context, c *cluster) error {
	const commandsPerMiB = 4
	group := 0
	for leftMiB := c.data.SegmentMiB - marginMiB; leftMiB > 0; {
		var calls errgroup.Group
		for range commandsPerMiB {
			group = (group + 1) % c.data.Groups
			firstRow := group
			calls.Go(func() error { return c.write(ctx, firstRow, 1<<20/commandsPerMiB) })
		}
		if err := calls.Wait(); err != nil {
			return err
		}
		segments, err := filepath.Glob(filepath.Join(c.volume(1), "*.wal"))
		if err != nil {
			return err
		}
		if len(segments) >= segmentsMax {
			leftMiB--
		}
	}
	if early := c.witness.count(snapshotSaved); early > 0 {
		return fmt.Errorf("%d members have taken their snapshots before the light load: "+
			"fillLogs must stop earlier", early)
	}
	return nil
}

// snapshotsOfAFullLog lets the light load take the logs beyond their limit. Each store then asks
// all its members for a snapshot at once, and these share a volume with the log.
var snapshotsOfAFullLog = step{
	name: "snapshots of all groups", excuse: noExcuse,
	work: func(ctx context.Context, c *cluster) error {
		for want := founderCount * c.data.Groups; c.witness.count(snapshotSaved) < want; {
			if err := retry.Sleep(ctx, 50*time.Millisecond); err != nil {
				return fmt.Errorf("%d of %d members have saved a snapshot: %w",
					c.witness.count(snapshotSaved), want, err)
			}
		}
		return nil
	},
}
