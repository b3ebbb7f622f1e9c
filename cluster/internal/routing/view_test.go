package routing

import (
	"testing"
	"testing/synctest"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

// A caller may skip the states in which a process has drained and left.
func TestRepliesAreAwaitedUnlessTheLeaseHasExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			after     []roster.Process
			isAwaited bool
		}{
			"expired":   {[]roster.Process{{Lease: 1, HasEnded: true}}, false},
			"left":      {[]roster.Process{{Lease: 1, HasEnded: true, IsLeaving: true}}, true},
			"forgotten": {nil, true},
		} {
			before := (&View{}).Next(&roster.State{Processes: []roster.Process{{Lease: 1}}})
			before.Next(&roster.State{Processes: c.after}).Next(&roster.State{})
			began := clock.Now()
			<-before.Peers[1].Gone
			if got := clock.Now() > began; got != c.isAwaited {
				t.Errorf("%s: got a wait: %t, want %t", name, got, c.isAwaited)
			}
		}
	})
}
