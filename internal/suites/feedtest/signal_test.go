package feedtest

import (
	"os"
	"os/signal"
)

// raftctl handles signals. The runtime's goroutine for them must start outside of a simulation.
func init() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	signal.Stop(c)
}
