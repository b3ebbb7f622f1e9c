package turn

import (
	"os"
	"os/signal"
	"syscall"

	"example.com/raftactor/bench/internal/subprocess"
)

// The roles of the processes that this package starts.
const (
	turnProcess    = "turn"
	replicaProcess = "replica"
	hostProcess    = "host"
)

// Serve does the work of a process that this package has started, and reports whether this
// process is one. A program that takes turns calls it first, and exits if it reports true.
func Serve() (isChild bool, err error) {
	part := map[string]func() error{
		turnProcess: beTurn, replicaProcess: beReplica, hostProcess: beHost,
	}[subprocess.OwnRole()]
	if part == nil {
		return false, nil
	}
	// The terminal sends an interrupt to all processes. These end with their standard input.
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
	return true, part()
}
