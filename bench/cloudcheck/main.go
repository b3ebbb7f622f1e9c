// Command cloudcheck runs scenarios without faults on bench's model of cloud hardware, and demands
// success: no call fails, nothing warns, and no leader changes. It prints the longest command of
// each scenario.
//
//	cloudcheck [-volume fast|slow] [-rtt 1ms] [-run SCENARIO] [-quick]
//
// To add a scenario, write a file like full_log.go, and add a line to scenarios.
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
	"time"

	"example.com/raftactor/bench/internal/cloud"
)

// A scenario is ordinary work of a cluster, which its callers should hardly notice.
type scenario struct {
	name string
	// size is that of its cluster, and quickSize replaces it with -quick.
	size, quickSize size
	// prepare brings a new cluster to the state before the work. Leaders may change meanwhile.
	prepare func(context.Context, *cluster) error
	// work runs beside a light load, which ends when work returns.
	work func(context.Context, *cluster) error
}

var scenarios = []scenario{fullLog}

// scenarioTime bounds a scenario, with its preparation.
const scenarioTime = 5 * time.Minute

// Exit codes.
const (
	exitOK = iota
	exitFailed
	exitUsage
)

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) int {
	c := cloud.Config{Volumes: processCount, Args: args, Stdout: stdout, Stderr: stderr}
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
	isQuick := set.Bool("quick", false, "use small clusters, only to try the scenarios")
	switch err := set.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return exitOK
	case err != nil:
		return exitUsage
	case set.NArg() > 0:
		fmt.Fprintf(stderr, "cloudcheck: %q is no flag; -help names them\n", set.Arg(0))
		return exitUsage
	}
	report := func(code int, err error) int {
		if err != nil {
			fmt.Fprintln(stderr, "cloudcheck:", err)
			return exitFailed
		}
		return code
	}
	return report(cloud.Run(c, func(host *cloud.Host) int {
		return report(exitOK, runAll(host, chosen, *isQuick, stdout))
	}))
}

func scenarioNames() string {
	var names []string
	for _, s := range scenarios {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// runAll continues after a scenario has failed.
func runAll(host *cloud.Host, all []scenario, isQuick bool, out io.Writer) error {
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
			s.size = s.quickSize
		}
		fmt.Fprintf(out, "%s, with %v:\n", s.name, s.size)
		err := s.run(ctx, host, out)
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("%s has failed: %w", s.name, err))
		}
	}
	return errors.Join(failures...)
}

func (s scenario) run(ctx context.Context, host *cloud.Host, out io.Writer) (err error) {
	ctx, cancel := context.WithTimeout(ctx, scenarioTime)
	defer cancel()
	c, err := startCluster(ctx, host, s.size)
	if err != nil {
		return fmt.Errorf("starting the cluster: %w", err)
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	if err := s.prepare(ctx, c); err != nil {
		return errors.Join(fmt.Errorf("preparing: %w", err), c.witness.verdict())
	}
	if err := c.witness.awaitSettledLeaders(ctx); err != nil {
		return errors.Join(err, c.witness.verdict())
	}
	load := startLoad(ctx, c)
	err = s.work(ctx, c)
	fmt.Fprintf(out, "  %v\n", load.stop())
	return errors.Join(err, c.witness.verdict())
}
