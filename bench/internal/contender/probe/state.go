package probe

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// States returns the contenders of the workload state.
func States() []contender.Contender {
	return []contender.Contender{
		stateContender("go-map", "map"),
		stateContender("raftactor.Map", "Map"),
	}
}

func stateContender(name, state string) contender.Contender {
	return contender.Contender{
		Name: name, Kinds: []workload.Kind{workload.InState}, Build: buildStateProbe,
		Measure: func(ctx context.Context, j workload.Job) (workload.Measurement, error) {
			return probeState(ctx, j, state)
		},
	}
}

// probeState runs the program twice. The second process starts with the data of the first.
func probeState(ctx context.Context, j workload.Job, state string) (workload.Measurement, error) {
	m := workload.NewFigures()
	for _, restart := range []bool{false, true} {
		addresses, err := subprocess.FreeAddresses(1)
		if err != nil {
			return m, err
		}
		out, err := subprocess.Output(exec.CommandContext(ctx, j.Program, "-state", state,
			"-dir", j.Dir, "-address", addresses[0], "-keys", fmt.Sprint(j.Cell.Keys),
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

func buildStateProbe(ctx context.Context, s contender.Setup) (string, error) {
	return subprocess.GoBuild(ctx, "stateprobe", filepath.Join(s.Dir, "stateprobe"))
}
