package turn

import (
	"context"
	"os"

	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/workload"
)

// A slicer has the replicas that the process of a turn keeps between its slices.
type slicer struct{ kept *deployment }

// take measures a slice. It starts the replicas before the first one.
func (s *slicer) take(ctx context.Context, j workload.Job) (workload.Measurement, error) {
	w := workload.Named(j.Cell.Workload)
	if s.kept != nil {
		j.FirstWarmUp = 0
	} else if err := s.start(ctx, j, w.Kind); err != nil {
		return workload.Measurement{}, err
	}
	return s.kept.busy(ctx, j, w.Reads)
}

func (s *slicer) start(ctx context.Context, j workload.Job, k workload.Kind) error {
	c, err := lineup.Named(j.Contender)
	if err != nil {
		return err
	}
	p, err := newPlan(k, j, os.Stderr)
	if err != nil {
		return err
	}
	if s.kept, err = deploy(ctx, c, p); err != nil {
		return err
	}
	return s.kept.placeLeader(ctx, c.Entry)
}
