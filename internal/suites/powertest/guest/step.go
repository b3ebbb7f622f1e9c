//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"example.com/raftactor/internal/suites/powertest/ledger"
)

const (
	// jobVariable is the environment variable that contains the job of a process, in JSON.
	jobVariable = "POWERTEST_JOB"

	exitFailed = 1
	exitLost   = 3 // Go exits with 2 after a panic

	// stepTimeout ends the calls of a step. A step that still runs a minute later is killed.
	stepTimeout = 3 * time.Minute
)

// A phase selects one of the steps of a [scenario].
type phase string

const (
	preparing phase = "preparation"
	working   phase = "workload"
	verifying phase = "verification"
)

// A job is the input of the process that runs one step.
type job struct {
	Scenario string
	Phase    phase
	Round    int
	// Facts must hold when the step begins.
	Facts ledger.Facts
}

// run runs the job in a new process, and returns its promises. The error contains the process's
// log, and matches [ledger.ErrLost] if the step has found a loss.
func (j job) run() (promises []ledger.Promise, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout+time.Minute)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, must(os.Executable()))
	cmd.Env = []string{jobVariable + "=" + string(must(json.Marshal(j)))}
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) } // prints all stacks
	if err := cmd.Run(); err != nil {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitLost {
			err = ledger.ErrLost
		}
		return nil, fmt.Errorf("%s: %w\n%s", j.Phase, err, &stderr)
	}
	for in := json.NewDecoder(&stdout); in.More(); {
		var p ledger.Promise
		check(in.Decode(&p))
		promises = append(promises, p)
	}
	return promises, nil
}

// runStep is the other end of [job.run]. It closes nothing, so the process ends as if killed.
func runStep(encodedJob string) {
	var j job
	check(json.Unmarshal([]byte(encodedJob), &j))
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	s := findScenario(j.Scenario)
	steps := map[phase]step{preparing: s.prepare, working: s.work, verifying: s.verify}
	steps[j.Phase](&program{ctx: ctx, round: j.Round, facts: j.Facts, disk: openControl()})
}
