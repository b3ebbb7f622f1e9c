package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/cloud"
)

// A scenario is ordinary work of a cluster, which its callers should hardly notice.
type scenario struct {
	name string
	data dataset
	// prepare runs after the cluster has got its data, and without the light load. It may be nil.
	prepare func(context.Context, *cluster) error
	steps   []step
}

// A step runs beside the light load.
type step struct {
	name   string
	work   func(context.Context, *cluster) error
	excuse excuse
}

var scenarios = []scenario{
	{
		name: "full-log", data: dataset{Groups: 100, GroupMiB: 2, SegmentMiB: 64},
		prepare: fillLogs, steps: []step{snapshotsOfAFullLog},
	},
	{
		name: "large-group", data: dataset{Groups: 1, GroupMiB: 500},
		steps: []step{snapshotAll, backUpAll, rollingRestart, addProcess, deleteGroups},
	},
	{
		name: "many-groups", data: dataset{Groups: 100, GroupMiB: 2},
		steps: []step{snapshotAll, backUpAll, rollingRestart, addProcess, deleteGroups},
	},
	{
		name: "grains", data: dataset{Groups: 16, GroupMiB: 12, AreGrains: true},
		steps: []step{snapshotAll, backUpAll, rollingRestart, addProcess, retireProcess},
	},
}

// quick returns the scenario for a trial with little data, which may run on a busy machine.
// Proto.Cluster's gossip times out there, and warns.
func (s scenario) quick() scenario {
	s.data, s.steps = s.data.shrink(), slices.Clone(s.steps)
	for i, step := range s.steps {
		s.steps[i].excuse = slices.Concat(step.excuse, excuse{lateGossip})
	}
	return s
}

// scenarioTime bounds a scenario, with its preparation.
const scenarioTime = 20 * time.Minute

// run continues after a step with findings, but not after one whose work has failed.
func (s scenario) run(ctx context.Context, host *cloud.Host, out, trace io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, scenarioTime)
	defer cancel()
	c, err := newCluster(host, s.data, newWitness(trace))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.discard()) }()
	if err := s.start(ctx, c); err != nil {
		return errors.Join(fmt.Errorf("preparing: %w", err), c.witness.verdict(noExcuse))
	}
	c.witness.forget()
	var failures []error
	for _, step := range s.steps {
		load := startLoad(ctx, c)
		start := time.Now()
		workErr := step.work(ctx, c)
		took := time.Since(start).Round(100 * time.Millisecond)
		if workErr == nil {
			workErr = c.witness.awaitCalm(ctx)
		}
		fmt.Fprintf(out, "  %s: %v, %d new leaders; %v\n",
			step.name, took, c.witness.count(leaderChanged), load.stop())
		if err := errors.Join(workErr, c.witness.verdict(step.excuse)); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", step.name, err))
		}
		if workErr != nil {
			break
		}
	}
	return errors.Join(failures...)
}

// start brings a new cluster to the state before the first step.
func (s scenario) start(ctx context.Context, c *cluster) error {
	if err := c.bootstrap(ctx); err != nil {
		return err
	}
	if err := c.fill(ctx); err != nil {
		return err
	}
	if s.prepare != nil {
		if err := s.prepare(ctx, c); err != nil {
			return err
		}
	}
	return c.witness.awaitCalm(ctx)
}
