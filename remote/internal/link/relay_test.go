package link

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(20 * time.Second); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

func TestRequestsEndWithTheirConnection(t *testing.T) {
	t.Parallel()
	systems, clients, pids := startGroup(t, 1, func(c *raft.Config) {
		c.RequestTimeout = time.Hour
	})
	other := startSystem(t, nil).cfg.Actors.Root
	sender := other.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	for _, m := range []any{&raft.Query{MinIndex: 1000}, &raft.Subscribe{}} {
		other.RequestWithCustomSender(actor.NewPID(systems[0].cfg.Address, pids[0].Id), m, sender)
	}
	has := func(n int) func() bool {
		return func() bool {
			s, err := clients[0].Status(t.Context(), pids[0])
			return err == nil && int(s.Queues.Pending) == n && int(s.GetSubscribers()) == n
		}
	}
	eventually(t, "the requests wait", has(1))
	systems[0].proxy.Cut()
	eventually(t, "the requests end", has(0))
}
