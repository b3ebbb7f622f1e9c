//go:build unix

package proctest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

const settingsVariable = "PROCTEST_SETTINGS"

// Child returns a command that runs the test binary again, with further variables such as "TZ=UTC".
// There, [Settings] returns settings. The child must end when its standard input does, so that it
// never outlives a test that is killed: see [Running] and [Serve].
func Child[S any](t T, settings S, variables ...string) *exec.Cmd {
	t.Helper()
	encoded, err := json.Marshal(settings)
	check(t, err)
	cmd := testBinary(t)
	cmd.Env = append(append(cmd.Env, variables...), settingsVariable+"="+string(encoded))
	// If the test is killed, the system ends a paused process only in a group of its own.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// Settings returns the settings that [Child] was given, and reports whether this process is a
// child.
func Settings[S any]() (settings S, isChild bool) {
	encoded, isChild := os.LookupEnv(settingsVariable)
	if !isChild {
		return settings, false
	}
	if err := json.Unmarshal([]byte(encoded), &settings); err != nil {
		panic(fmt.Errorf("proctest: decoding the settings %s: %w", encoded, err))
	}
	return settings, true
}

// Running returns the context of a child that needs no input. It ends with the standard input, or
// at SIGTERM.
func Running() context.Context {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	return running
}
