package probe

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// Distances returns the contenders of the workload distance.
func Distances() []contender.Contender {
	return []contender.Contender{
		distanceContender("plain-tcp", "-tcp"),
		distanceContender("raftactor-link"),
	}
}

// distanceContender runs routeprobe with some flags.
func distanceContender(name string, flags ...string) contender.Contender {
	build := func(ctx context.Context, s contender.Setup) (string, error) {
		program, err := subprocess.GoBuild(ctx, "routeprobe", filepath.Join(s.Dir, "routeprobe"))
		if err != nil {
			return "", err
		}
		if reason, err := exec.CommandContext(ctx, program, "-check").CombinedOutput(); err != nil {
			return "", contender.AbsentError(cmp.Or(strings.TrimSpace(string(reason)), err.Error()))
		}
		return program, nil
	}
	measure := func(ctx context.Context, j workload.Job) (workload.Measurement, error) {
		m := workload.NewFigures()
		out, err := subprocess.Output(exec.CommandContext(ctx, j.Program, append([]string{
			"-dir", j.Dir, "-duration", j.Duration.String(), "-warmup", j.WarmUp.String(),
		}, flags...)...))
		if err != nil {
			return m, err
		}
		if err := json.Unmarshal(out, &m); err != nil {
			return m, fmt.Errorf("the results of routeprobe: %w", err)
		}
		return m, nil
	}
	return contender.Contender{
		Name: name, Kinds: []workload.Kind{workload.InDistance},
		Build: build, Measure: measure,
	}
}
