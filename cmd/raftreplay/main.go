package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run returns the exit code: 1 if a test fails, and 2 if the tests cannot run.
func run(ctx context.Context, args []string, out, messages io.Writer) int {
	o, err := parseOptions(args, messages)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	switch err := replay(ctx, o, out); {
	case err == nil:
		return 0
	case errors.Is(err, errFailed):
		return 1
	default:
		fmt.Fprintln(messages, "raftreplay:", err)
		return 2
	}
}

func replay(ctx context.Context, o options, out io.Writer) error {
	tools, err := findToolchain(ctx, o.dir)
	if err != nil {
		return err
	}
	changes, err := newOverlay(tools)
	if err != nil || o.onlyChecks {
		return err
	}
	root, err := tools.rootForOverlay()
	if err != nil {
		return err
	}
	tmp, err := os.MkdirTemp("", "raftreplay")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	b, err := build(ctx, o, changes, root, tmp)
	if err != nil {
		return err
	}
	tests, err := b.tests(ctx)
	if err != nil {
		return err
	}
	return search(ctx, b, tests, out)
}
