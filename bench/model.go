package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/turn"
	"example.com/raftactor/bench/internal/workload"
)

// namesOnModel returns those of the workloads that fit the model.
func namesOnModel(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !workload.Named(name).FitsModel()
	})
}

// validateModel checks the flags of a run on the model.
func (o options) validateModel() error {
	switch {
	case o.show != "":
		return errors.New("-show measures nothing: leave out -volume and -rtt")
	case o.dir != "":
		return fmt.Errorf("-dir is %q, but the model has its own volumes: leave it out", o.dir)
	case o.volumes() > cloud.VolumesMax:
		return fmt.Errorf("-slices needs %d volumes, and the model has at most %d: name fewer "+
			"with -contenders or -payload", o.volumes(), cloud.VolumesMax)
	}
	for _, name := range o.workloads {
		if !workload.Named(name).FitsModel() {
			return fmt.Errorf("-workloads has %q in it; with -volume or -rtt, allowed are %s",
				name, strings.Join(namesOnModel(workload.Names()), ", "))
		}
	}
	return nil
}

// volumes returns the number of volumes for one turn, and for the replicas that slices keep.
func (o options) volumes() int {
	kept := map[turnKey]bool{}
	for _, s := range o.newSeries() {
		if s.IsSliced {
			kept[turnKeyOf(s.Cell, s.Contender)] = true
		}
	}
	return contender.ReplicaCount * (1 + len(kept))
}

// runOnModel runs this program again on the model, and returns its exit code.
func runOnModel(o options, args []string, stdout, stderr io.Writer) int {
	config := cloud.Config{
		Model: o.model, Volumes: o.volumes(), Args: args, Stdout: stdout, Stderr: stderr,
	}
	code, err := cloud.Run(config, func(host *cloud.Host) int {
		return runHere(o, host, args, stdout, stderr)
	})
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return exitFailed
	}
	return code
}

// calibrate describes the model. Without a host, it returns nil.
func calibrate(host *cloud.Host, progress io.Writer) (*report.ModelInfo, error) {
	if host == nil {
		return nil, nil
	}
	calibration, err := host.Calibrate()
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(progress, calibration)
	return &report.ModelInfo{
		Assumptions: host.Model().Assumptions(), Model: host.Model(), Calibration: calibration,
	}, nil
}

// mountVolumes gives each replica below dir a new volume. Without a model, it does nothing.
func (d *driver) mountVolumes(dir string) (unmount func() error, err error) {
	if d.host == nil {
		return func() error { return nil }, nil
	}
	var dirs []string
	for number := uint64(1); number <= contender.ReplicaCount; number++ {
		dirs = append(dirs, turn.ReplicaDir(dir, number))
	}
	volumes, err := d.host.Mount(dirs...)
	if err != nil {
		return nil, err
	}
	return volumes.Unmount, nil
}

// runTurnOnVolumes is turn.Run, with new volumes if there is a model.
func (d *driver) runTurnOnVolumes(ctx context.Context, j workload.Job) (turn.Outcome, error) {
	unmount, err := d.mountVolumes(j.Dir)
	if err != nil {
		return turn.Outcome{}, err
	}
	o, err := turn.Run(ctx, j)
	return o, errors.Join(err, unmount())
}
