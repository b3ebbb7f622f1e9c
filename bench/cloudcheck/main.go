// Command cloudcheck does ordinary work with real processes on bench's model of cloud hardware,
// under a light load, and demands success: no call fails, nothing warns, and no leader changes
// except by a planned handover. It prints the longest command of each step.
//
//	cloudcheck [-volume fast|slow] [-rtt 1ms] [-run SCENARIO] [-quick] [-v]
//
// scenario.go lists the scenarios.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"example.com/raftactor/bench/internal/cloud"
)

// Exit codes.
const (
	exitOK = iota
	exitFailed
	exitUsage
)

func main() {
	if isMember() {
		os.Exit(exitCode(serve(), os.Stderr))
	}
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

func run(args []string, stdout, stderr io.Writer) int {
	c := cloud.Config{Volumes: founderCount + 1, Args: args, Stdout: stdout, Stderr: stderr}
	set, chosen := flag.NewFlagSet("cloudcheck", flag.ContinueOnError), scenarios
	set.SetOutput(stderr)
	c.Model.DefineFlags(set)
	set.Func("run", "run only this `scenario`: "+scenarioNames(), func(name string) error {
		i := slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == name })
		if i < 0 {
			return errors.New("want one of " + scenarioNames())
		}
		chosen = scenarios[i : i+1]
		return nil
	})
	isQuick := set.Bool("quick", false, "use little data, only to try the scenarios")
	trace := io.Discard
	set.BoolFunc("v", "print all log records and events", func(string) error {
		trace = stdout
		return nil
	})
	switch err := set.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return exitOK
	case err != nil:
		return exitUsage
	case set.NArg() > 0:
		fmt.Fprintf(stderr, "cloudcheck: %q is no flag; -help names them\n", set.Arg(0))
		return exitUsage
	}
	code, err := cloud.Run(c, func(host *cloud.Host) int {
		return exitCode(runAll(host, chosen, *isQuick, stdout, trace), stderr)
	})
	if err != nil {
		return exitCode(err, stderr)
	}
	return code
}

// exitCode prints an error, and returns the exit code for it.
func exitCode(err error, stderr io.Writer) int {
	if err != nil {
		fmt.Fprintln(stderr, "cloudcheck:", err)
		return exitFailed
	}
	return exitOK
}

func scenarioNames() string {
	var names []string
	for _, s := range scenarios {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// runAll continues after a scenario has failed.
func runAll(host *cloud.Host, all []scenario, isQuick bool, out, trace io.Writer) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	calibration, err := host.Calibrate()
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s\n%v\n", host.Model().Assumptions(), calibration)
	var failures []error
	for _, s := range all {
		if isQuick {
			s = s.quick()
		}
		fmt.Fprintf(out, "%s, with %v:\n", s.name, s.data)
		err := s.run(ctx, host, out, trace)
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("%s has failed: %w", s.name, err))
		}
	}
	return errors.Join(failures...)
}
