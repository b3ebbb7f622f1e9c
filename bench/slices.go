package main

import (
	"context"
	"errors"
	"os"
)

// The speed of a shared machine changes by a factor of two within a minute, and a turn spends most
// of its time on starting and warming up. With -slices, the replicas of all contenders therefore
// run from the first round to the last, and each turn is one short load on them.

// isSliced reports whether the turns of a cell are slices.
func (o options) isSliced(c cell) bool {
	w := workloadNamed(c.Workload)
	return o.slices && w.rows == nil && w.columns == nil
}

// A slicer has the replicas that the process of a turn keeps between its slices.
type slicer struct{ kept *deployment }

// take measures a slice. It starts the replicas before the first one.
func (s *slicer) take(ctx context.Context, j job) (measurement, error) {
	w := workloadNamed(j.Cell.Workload)
	if s.kept != nil {
		j.FirstWarmUp = 0
	} else if err := s.start(ctx, j, w.kind); err != nil {
		return measurement{}, err
	}
	return s.kept.busy(ctx, j, w.reads)
}

func (s *slicer) start(ctx context.Context, j job, k kind) error {
	c, err := contenderNamed(j.Contender)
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
	return s.kept.placeLeader(ctx, c.entry)
}

// runSlice has the process of a contender take a slice. The first slice starts that process.
func (d *driver) runSlice(ctx context.Context, j job) (o outcome, err error) {
	key := turnKeyOf(j.Cell, j.Contender)
	if d.runners[key] == nil {
		if j.Dir, err = os.MkdirTemp(d.base, "slices"); err != nil {
			return o, err
		}
		unmount, err := d.mountVolumes(j.Dir)
		if err != nil {
			return o, err
		}
		r, err := startRunner()
		if err != nil {
			return o, errors.Join(err, unmount())
		}
		r.unmount, d.runners[key] = unmount, r
	}
	j.IsSlice = true
	r := d.runners[key]
	if o, err = r.run(ctx, j); o.IsTimeout { // the next slice starts new replicas
		_ = r.close() // the timeout is the error of this slice
		err = errors.Join(err, r.unmount())
		delete(d.runners, key)
	}
	return r.explain(o, err)
}

// closeRunners ends the processes of all slices.
func (d *driver) closeRunners() {
	for _, r := range d.runners {
		_ = r.close()   // the series have the errors of their slices
		_ = r.unmount() // a volume that stays makes the removal of the base fail
	}
}
