package producttest

import (
	"os"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// An address that a client has discovered may pass to another cluster.
func TestAClientTakesNoStatusFromAnotherGroupAtADiscoveredAddress(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newMovingGroup(t, w)
		add(t, g.client, 1)
		time.Sleep(2 * time.Second)
		for k := range 3 {
			g.stop(k)
		}
		p := g.processes[1]
		must(t, os.RemoveAll(p.Options.Dir))
		p.Options.Founders = "2=" + p.Address
		p.Restart()
		add(t, closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp)), 100)
		time.Sleep(5 * time.Second)
		if s, err := g.client.Status(timeout(t, askTimeout)); err == nil {
			t.Errorf("got a status from %s, want an error", s.Address)
		}
		if g.client.Delete(timeout(t, askTimeout)) == nil {
			t.Error("the client has deleted the other group")
		}
	})
}
