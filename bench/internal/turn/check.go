package turn

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/internal/platform/retry"
)

// check waits until all replicas have applied the same, and holds that against
// what the workers were told. It gives up when the context is done, or when no
// replica has applied anything for checkPatience: some libraries bring a replica
// that fell behind up slowly when nothing else is to be done.
func check(ctx context.Context, look func() ([]tally.Tally, error), workers []*load.Worker) error {
	var applied uint64
	progress := time.Now()
	for {
		tallies, err := look()
		if err != nil {
			return err
		}
		for i := range tallies {
			if fault := tallies[i].Fault; fault != "" {
				return fmt.Errorf("%w: replica %d: %s", tally.ErrLost, i+1, fault)
			}
		}
		behind := compare(tallies, workers)
		if behind == nil {
			return nil
		}
		if now := appliedBy(tallies); now != applied {
			applied, progress = now, time.Now()
		}
		if ctx.Err() != nil || time.Since(progress) > checkPatience {
			return fmt.Errorf("%w: %w", tally.ErrLost, behind)
		}
		retry.Sleep(ctx, 10*time.Millisecond)
	}
}

// appliedBy is how many commands the replicas have applied together.
func appliedBy(tallies []tally.Tally) (sum uint64) {
	for i := range tallies {
		sum += tallies[i].Applied
	}
	return sum
}

// compare says in what the replicas differ from each other, or from what was
// acknowledged.
func compare(tallies []tally.Tally, workers []*load.Worker) error {
	for _, w := range workers {
		for i := range tallies {
			var last uint64
			if w.Proposer < uint64(len(tallies[i].Last)) {
				last = tallies[i].Last[w.Proposer]
			}
			switch {
			case last < w.Acknowledged:
				return fmt.Errorf("replica %d has applied command %d of proposer %d last, "+
					"and %d was acknowledged", i+1, last, w.Proposer, w.Acknowledged)
			case last > w.Acknowledged && (w.Err == nil || last > w.Acknowledged+1):
				return fmt.Errorf("replica %d has applied command %d of proposer %d, "+
					"who has only proposed %d", i+1, last, w.Proposer, w.Acknowledged)
			}
		}
	}
	for i := range tallies {
		a, b := &tallies[0], &tallies[i]
		if a.Applied != b.Applied || a.Sum != b.Sum || !slices.Equal(a.Last, b.Last) {
			return fmt.Errorf("replicas 1 and %d differ: "+
				"%d commands applied with the sum %x, and %d with %x",
				i+1, a.Applied, a.Sum, b.Applied, b.Sum)
		}
	}
	return nil
}
