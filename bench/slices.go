package main

import (
	"context"
	"errors"
	"os"

	"example.com/raftactor/bench/internal/turn"
	"example.com/raftactor/bench/internal/workload"
)

// The speed of a shared machine changes by a factor of two within a minute, and a turn spends most
// of its time on starting and warming up. With -slices, the replicas of all contenders therefore
// run from the first round to the last, and each turn is one short load on them.

// isSliced reports whether the turns of a cell are slices.
func (o options) isSliced(c workload.Cell) bool {
	return o.slices && workload.Named(c.Workload).About != ""
}

// A sliceRunner is the process that takes the slices of a contender.
type sliceRunner struct {
	*turn.Runner
	unmount func() error // removes its volumes, after Close
}

// runSlice has the process of a contender take a slice. The first slice starts that process.
func (d *driver) runSlice(ctx context.Context, j workload.Job) (o turn.Outcome, err error) {
	key := turnKeyOf(j.Cell, j.Contender)
	if d.runners[key] == nil {
		if j.Dir, err = os.MkdirTemp(d.base, "slices"); err != nil {
			return o, err
		}
		unmount, err := d.mountVolumes(j.Dir)
		if err != nil {
			return o, err
		}
		r, err := turn.StartRunner()
		if err != nil {
			return o, errors.Join(err, unmount())
		}
		d.runners[key] = &sliceRunner{r, unmount}
	}
	j.IsSlice = true
	r := d.runners[key]
	if o, err = r.Run(ctx, j); o.IsTimeout { // the next slice starts new replicas
		_ = r.Close() // the timeout is the error of this slice
		err = errors.Join(err, r.unmount())
		delete(d.runners, key)
	}
	return r.Explain(o, err)
}

// closeRunners ends the processes of all slices.
func (d *driver) closeRunners() {
	for _, r := range d.runners {
		_ = r.Close()   // the series have the errors of their slices
		_ = r.unmount() // a volume that stays makes the removal of the base fail
	}
}
