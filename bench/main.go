package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/page"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/turn"
)

// Exit codes.
const (
	exitOK = iota
	exitFailed
	exitUsage
)

func main() {
	if code, is := beProcess(); is {
		os.Exit(code)
	}
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// beProcess does what this process was started for by another one of this
// program, if it was.
func beProcess() (code int, is bool) {
	if cloud.IsChild() {
		return run(os.Args[1:], os.Stdout, os.Stderr), true
	}
	isChild, err := turn.Serve()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return exitFailed, true
	}
	return exitOK, isChild
}

func run(args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return exitOK
	case err != nil:
		fmt.Fprintln(stderr, "bench:", err)
		return exitUsage
	case o.isOnModel:
		return runOnModel(o, args, stdout, stderr)
	}
	return runHere(o, nil, args, stdout, stderr)
}

// runHere does the work in this process. host is nil on real hardware.
func runHere(o options, host *cloud.Host, args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	defer stop()
	var err error
	if o.show != "" {
		err = showAgain(o, stdout)
	} else {
		err = bench(ctx, o, host, args, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return exitFailed
	}
	return exitOK
}

// bench fills the table and shows it, also as much as there is of it when it
// was interrupted.
func bench(
	ctx context.Context, o options, host *cloud.Host, args []string, stdout, stderr io.Writer,
) error {
	model, err := calibrate(host, stderr)
	if err != nil {
		return err
	}
	base, err := makeBase(o, host, stderr)
	if err != nil {
		return err
	}
	command := strings.Join(append([]string{"go run ."}, args...), " ")
	r := report.Report{Command: command, Machine: page.DescribeMachine(base)}
	r.Commit, r.Model = page.BuiltCommit(), model
	if model != nil {
		r.Machine.FileSystem = "ext4 on modelled volumes"
	}
	d := &driver{options: o, host: host, base: base, progress: stderr}
	// The stores go first, because a write to a closed pipe would end the program.
	interrupted := errors.Join(d.run(ctx), os.RemoveAll(base))
	r.Series = d.series
	err = show(o, r, stdout)
	failures := d.failures()
	for _, f := range failures {
		fmt.Fprintf(stderr, "\nFAILED: %s\n", f)
	}
	if len(failures) > 0 {
		err = errors.Join(err, fmt.Errorf("%d contenders have failed", len(failures)))
	}
	return errors.Join(err, interrupted)
}

// show writes a report wherever the flags say.
func show(o options, r report.Report, stdout io.Writer) (err error) {
	if o.json != "" {
		err = report.WriteJSON(o.json, r, stdout)
	}
	if o.markdown != "" {
		err = errors.Join(err, report.WriteMarkdown(o.markdown, o.section, r, stdout))
	}
	if o.summary != "" {
		err = errors.Join(err, report.WriteSummary(o.summary, r))
	}
	if o.chart != "" {
		err = errors.Join(err, report.WriteChart(o.chart, r))
	}
	if o.json != "-" && o.markdown != "-" {
		report.Render(stdout, r)
	}
	return err
}

// showAgain shows a report of an earlier run.
func showAgain(o options, stdout io.Writer) error {
	r, err := report.ReadJSON(o.show)
	if err != nil {
		return fmt.Errorf("-show: %w", err)
	}
	return show(o, r, stdout)
}
