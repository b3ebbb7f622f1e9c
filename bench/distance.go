package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// distanceRows have the keys of the program in routeprobe.
var distanceRows = []row{
	{"lossy snapshot", "a snapshot; 80 ms, 100 Mbit/s, 1 % loss", asRate},
	{"narrow snapshot", "a snapshot; 150 ms, 10 Mbit/s", asRate},
	{"many snapshots", "snapshots of 16 groups; 300 ms; in a round trip", asRoundTripBytes},
	{"regions", "commands of 256 KiB; three regions, 100 Mbit/s", asRate},
	{"narrow commands", "4 MiB of commands in flight; 20 Mbit/s", asRate},
	{"lossy commands", "the same; 80 ms, 100 Mbit/s, 1 % loss", asRate},
	{"reads", "8 clients read 3 MiB each; 16 Mbit/s", asTime},
	{"neighbor", "a small command beside a flood; 8 Mbit/s", asTime},
	{"cubic neighbor", "the same with CUBIC", asTime},
}

func asRate(bytesPerSecond float64) string { return asBytes(bytesPerSecond) + "/s" }

// asRoundTripBytes shows a rate as the bytes in a round trip of 300 ms.
func asRoundTripBytes(bytesPerSecond float64) string {
	return significant(bytesPerSecond*0.3/(1<<20)) + " MiB"
}

func distanceContenders() []contender {
	return []contender{distanceContender("plain-tcp", "-tcp"), distanceContender("raftactor-link")}
}

// distanceContender runs routeprobe with some flags.
func distanceContender(name string, flags ...string) contender {
	build := func(ctx context.Context, _ options, dir string) (string, error) {
		program, err := goBuild(ctx, "routeprobe", filepath.Join(dir, "routeprobe"))
		if err != nil {
			return "", err
		}
		if reason, err := exec.CommandContext(ctx, program, "-check").CombinedOutput(); err != nil {
			return "", absentError(cmp.Or(strings.TrimSpace(string(reason)), err.Error()))
		}
		return program, nil
	}
	measure := func(ctx context.Context, j job) (measurement, error) {
		m := newFigures()
		out, err := output(exec.CommandContext(ctx, j.Program, append([]string{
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
	return contender{name: name, kinds: []kind{inDistance}, build: build, measure: measure}
}
