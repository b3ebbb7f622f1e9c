package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// A binary is the test binary of a package, built with the overlay.
type binary struct {
	path string
	options
}

// build compiles the tests into a temporary directory, with the toolchain in root.
func build(ctx context.Context, o options, changes overlay, root, tmp string) (binary, error) {
	index, err := changes.write(tmp, root)
	if err != nil {
		return binary{}, err
	}
	b := binary{filepath.Join(tmp, "tests"), o}
	cmd := exec.CommandContext(ctx, filepath.Join(root, "bin", "go"), "-C", o.dir, "test", "-c",
		"-overlay", index, "-ldflags=-w", "-o", b.path)
	// Pin the toolchain, because a different toolchain would ignore the overlay.
	cmd.Env = append(cmd.Environ(), "GOROOT="+root, "GOTOOLCHAIN=local")
	if _, err := runGo(cmd); err != nil {
		return binary{}, err
	}
	if _, err := os.Stat(b.path); err != nil {
		return binary{}, fmt.Errorf("the package in %s has no tests", o.dir)
	}
	return b, nil
}

// tests returns the names of the tests that the flag -run selects.
func (b binary) tests(ctx context.Context) (names []string, err error) {
	pattern, _, _ := strings.Cut(b.pattern, "/")
	output, err := b.command(ctx, "-test.list=(?:"+pattern+")").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("listing the tests: %w\n%s", err, output)
	}
	for _, name := range testName.FindAll(output, -1) {
		names = append(names, string(name))
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("no test in %s matches -run %q", b.dir, b.pattern)
	}
	return names, nil
}

func (b binary) command(ctx context.Context, flags ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, b.path, append(flags, b.testFlags...)...)
	cmd.Dir, cmd.WaitDelay = b.dir, time.Second // a child of the test may keep the output open
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS=1")
	return cmd
}

var (
	testName = regexp.MustCompile(`(?m)^Test\S*$`)
	// scheduleLine is what the changed runtime prints at the end of each bubble.
	scheduleLine = regexp.MustCompile(`raftreplay: \d+ turns, schedule 0x[0-9a-f]+\n`)
)

// An outcome is the result of one process.
type outcome struct {
	hasPassed bool
	// fingerprint is a hash of the schedules of all synctest bubbles. It is "none" for a test without
	// a bubble.
	fingerprint string
	output      []byte
}

// run runs a trial in a new process, because caches that an earlier test has filled would change
// its schedule.
func (b binary) run(ctx context.Context, t trial) (outcome, error) {
	tmp, err := makeTempDir(t)
	if err != nil {
		return outcome{}, err
	}
	defer os.RemoveAll(tmp)
	cmd := b.command(ctx, "-test.run="+b.patternOf(t), "-test.parallel=1", "-test.paniconexit0",
		fmt.Sprint("-test.timeout=", b.timeout), fmt.Sprint("-test.v=", b.isVerbose))
	cmd.Env = append(cmd.Env, "TMPDIR="+tmp, fmt.Sprint("RAFTACTORTEST_SEEDS=", t.seed),
		fmt.Sprintf("RAFTREPLAY=%d/%d", t.seed, t.order))
	if b.printsTurns {
		cmd.Env = append(cmd.Env, "RAFTREPLAY_TURNS=1")
	}
	output, err := cmd.CombinedOutput()
	if ctx.Err() != nil || cmd.ProcessState == nil {
		return outcome{}, fmt.Errorf("running %v: %w", t, cmp.Or(context.Cause(ctx), err))
	}
	if !cmd.ProcessState.Exited() {
		output = fmt.Appendln(output, cmd.ProcessState)
	}
	return outcome{
		hasPassed: cmd.ProcessState.Success(), fingerprint: fingerprintOf(output),
		output: scheduleLine.ReplaceAll(output, nil),
	}, nil
}

func fingerprintOf(output []byte) string {
	lines := scheduleLine.FindAll(output, -1)
	if len(lines) == 0 {
		return "none"
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%s", lines)))
}

// makeTempDir creates a temporary directory with the same path for each run of a trial, unless that
// path is in use. A different path could change the schedule, for example as the key of a map or
// through the size of a message.
func makeTempDir(t trial) (string, error) {
	for attempt := 0; ; attempt++ {
		name := fmt.Sprintf("raftreplay-%.6x", sha256.Sum256(fmt.Append(nil, t, attempt)))
		dir := filepath.Join(os.TempDir(), name)
		if err := os.Mkdir(dir, 0o700); !errors.Is(err, fs.ErrExist) {
			return dir, err
		}
	}
}
