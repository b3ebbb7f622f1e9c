package turn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// A deployment is all replicas of a contender: those here, and those in
// processes of their own.
type deployment struct {
	// leader takes the load. With some entries, it only passes it on.
	leader contender.Replica
	here   []contender.Replica
	away   []*child
	// proposers are the workers of earlier loads. A later load continues their numbers.
	proposers []*load.Worker
}

func deploy(ctx context.Context, c contender.Contender, p contender.Plan) (*deployment, error) {
	d := &deployment{}
	if p.Kind == workload.InProcesses && c.Entry != contender.AtEcho {
		for number := uint64(2); number <= contender.ReplicaCount; number++ {
			child, err := startChild(ctx, c, p, number)
			if err != nil {
				return nil, errors.Join(err, d.stop())
			}
			d.away = append(d.away, child)
		}
	}
	here, err := c.Start(p)
	if err != nil {
		return nil, errors.Join(err, d.stop())
	}
	if len(here) != len(p.Here) {
		return nil, fmt.Errorf("%s has started %d replicas instead of %d", c.Name, len(here),
			len(p.Here))
	}
	d.leader, d.here = here[0], here
	return d, nil
}

// placeLeader returns when the replica leads that an entry calls for.
func (d *deployment) placeLeader(ctx context.Context, e contender.Entry) error {
	ctx, cancel := context.WithTimeout(ctx, contender.StartTime)
	defer cancel()
	var err error
	if e == contender.AtFollower || e == contender.AtClient {
		err = d.away[0].order(ctx, "lead")
		retry.Sleep(ctx, time.Second/2) // the peers drop a command while they know no leader
	} else {
		err = d.leader.Lead(ctx)
	}
	if err != nil {
		return fmt.Errorf("leading: %w", err)
	}
	return nil
}

// tallies are those of all replicas, by number.
func (d *deployment) tallies() ([]tally.Tally, error) {
	var all []tally.Tally
	for _, r := range d.here {
		all = append(all, r.Tally())
	}
	away, err := talliesOf(d.away)
	return append(all, away...), err
}

func talliesOf(children []*child) ([]tally.Tally, error) {
	var all []tally.Tally
	for _, c := range children {
		t, err := c.tally()
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

// usage is that of all processes.
func (d *deployment) usage() (meter.Usage, error) {
	sum, err := meter.OwnUsage()
	for _, c := range d.away {
		u, childErr := c.usage()
		sum, err = sum.Add(u), errors.Join(err, childErr)
	}
	return sum, err
}

func (d *deployment) stop() error {
	var faults []error
	for _, r := range d.here {
		faults = append(faults, r.Stop())
	}
	for _, c := range d.away {
		faults = append(faults, c.stop())
	}
	return errors.Join(faults...)
}
