package producttest

import (
	"log/slog"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/simtest"
)

// simulate runs a test in the simulation. Its systems and addresses come from the functions below.
func simulate(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	simtest.Run(t, func(t *testing.T, _ *simtest.World) { test(t) })
}

// withFakeTime runs a test with one actor system in the simulation. It may be called repeatedly.
func withFakeTime(t *testing.T, test func(*testing.T, *actor.ActorSystem)) {
	t.Helper()
	simtest.Run(t, func(t *testing.T, w *simtest.World) { test(t, w.System()) })
}

// newSystem returns an actor system, which is a simulated one within the simulation.
func newSystem(t testing.TB) *actor.ActorSystem {
	if w := simtest.Of(t); w != nil {
		return w.System()
	}
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

// freeAddress returns an address for any system of newSystem.
func freeAddress(t testing.TB) string {
	if w := simtest.Of(t); w != nil {
		return w.Address()
	}
	return proxytest.FreeAddress(t)
}
