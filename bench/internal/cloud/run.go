package cloud

import (
	"fmt"
	"io"
	"os"
)

// VolumesMax bounds [Config].Volumes.
const VolumesMax = 512

// Config describes a call of [Run].
type Config struct {
	Model Model
	// Volumes is the largest number of volumes that are mounted at a time.
	Volumes int
	// Args are the arguments with which this program reaches the same call of Run again.
	Args []string
	// These are the standard files of the guest. Nil is the null device.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// A role is the job of a process that the supervisor has started.
type role string

const (
	roleEnv = "RAFTACTOR_CLOUD_ROLE"

	roleDevices role = "devices"
	roleGuest   role = "guest"
)

// IsChild reports whether [Run] has started this process. A TestMain then has to call the code that
// calls Run, instead of the tests.
func IsChild() bool { return os.Getenv(roleEnv) != "" }

// Run sets up the model, calls guest in a new process on the model, and removes the model. It
// returns the exit code of that process. The caller should exit with that code, or report the
// error, and do nothing else: Run also returns in the processes that it starts.
//
// The guest receives the first SIGINT, SIGTERM, SIGQUIT or SIGHUP, the last as SIGTERM. It is
// killed after a second signal, or if it still runs 30 seconds after the first.
func Run(c Config, guest func(*Host) (exitCode int)) (exitCode int, err error) {
	if c.Volumes < 1 || c.Volumes > VolumesMax {
		return 0, fmt.Errorf("setting up the model with %d volumes: want 1 to %d",
			c.Volumes, VolumesMax)
	}
	return runAs(role(os.Getenv(roleEnv)), c, guest)
}
