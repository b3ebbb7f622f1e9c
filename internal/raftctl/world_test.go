package raftctl

import (
	"context"
	"os"
	"os/signal"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
)

// segmentBytes keeps the stores small. Filling a file of the default size takes most of a test.
const segmentBytes = 256 << 10

// NewSystem returns the actor systems of members and commands.
var newSystem = func() *actor.ActorSystem {
	system := NewSystem()
	persystem.EdgesOf(system).SegmentBytes = segmentBytes
	return system
}

func TestMain(m *testing.M) {
	// The first use of signals starts goroutines, which must belong to no simulation.
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	stop()
	os.Exit(m.Run())
}

// simulate runs a test in fake time. Until it ends, NewSystem and with it all commands are on the
// simulated network, so the test cannot be parallel.
func simulate(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Setenv("RAFTCTL_SIMULATED", "1") // panics in a parallel test
	defer func(before func() *actor.ActorSystem) { newSystem = before }(newSystem)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		newSystem = w.System
		test(t)
	})
}

// simulateAs is simulate in a subtest.
func simulateAs(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { simulate(t, test) })
}

// freeAddress returns an address at which any system of NewSystem can listen.
func freeAddress(t *testing.T) string {
	if w := simtest.Of(t); w != nil {
		return w.Address()
	}
	return proxytest.FreeAddress(t)
}
