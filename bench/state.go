package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
)

// stateRows have the keys of the program in stateprobe.
var stateRows = []row{
	{"snapshot wait", "longest write in a snapshot", asTime},
	{"backup wait", "longest write in a backup", asTime},
	{"quiet wait", "longest write with neither (noise)", asTime},
	{"snapshot time", "a snapshot takes", asTime},
	{"backup time", "a backup takes", asTime},
	{"start time", "a start takes", asTime},
	{"rest", "memory at rest", asBytes},
	{"snapshot peak", "peak memory in a snapshot / at rest", asRatio},
	{"backup peak", "peak memory in a backup / at rest", asRatio},
	{"start peak", "peak memory in a start / at rest", asRatio},
	{"key watcher", "one more watcher of a key", asBytes},
	{"prefix watcher", "one more watcher of a prefix", asBytes},
	{"idle watchers", "writes per second with 1,000 idle watchers / without", asRatio},
	{"connect", "one key read through Connect", asTime},
	{"connect ratio", "that time / the time with 100 keys", asRatio},
}

func stateContenders() []contender {
	return []contender{stateContender("go-map", "map"), stateContender("raftactor.Map", "Map")}
}

func stateContender(name, state string) contender {
	return contender{
		name: name, kinds: []kind{inState}, build: buildProbe,
		measure: func(ctx context.Context, j job) (measurement, error) { return probe(ctx, j, state) },
	}
}

// probe runs the program twice. The second process starts with the data of the first.
func probe(ctx context.Context, j job, state string) (measurement, error) {
	m := newFigures()
	for _, restart := range []bool{false, true} {
		addresses, err := freeAddresses(1)
		if err != nil {
			return m, err
		}
		out, err := output(exec.CommandContext(ctx, j.Program, "-state", state, "-dir", j.Dir,
			"-address", addresses[0], "-keys", fmt.Sprint(j.Cell.Keys),
			"-duration", j.Duration.String(), fmt.Sprint("-restart=", restart)))
		if err != nil {
			return m, err
		}
		if err := json.Unmarshal(out, &m); err != nil { // adds to the maps
			return m, fmt.Errorf("the results of stateprobe: %w", err)
		}
	}
	return m, nil
}

func buildProbe(ctx context.Context, _ options, dir string) (string, error) {
	return goBuild(ctx, "stateprobe", filepath.Join(dir, "stateprobe"))
}
