package networktest

import (
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
)

// expectNoLoss checks that the pings of a process to a host have all got their echo, since the
// counts before.
func (f *fleet) expectNoLoss(p *process, host int, before service.Peer) {
	f.t.Helper()
	sent := f.peer(p, host).Pings
	now := time.Now()
	f.await("a later echo", func() bool { return f.peer(p, host).LastEchoed.After(now) })
	got := f.peer(p, host)
	if echoes, pings := got.Echoes-before.Echoes, sent-before.Pings; echoes < pings {
		f.t.Errorf("host %d got %d echoes for %d pings", p.host+1, echoes, pings)
	}
	if losses := got.Losses - before.Losses; losses > 0 {
		f.t.Errorf("host %d has lost %d connections", p.host+1, losses)
	}
}

// The limit for a dial must not count the handshake, or remoting would use up its attempts.
func TestAFirstContactToAPausedProcessLosesNothing(t *testing.T) {
	t.Parallel()
	pause := 8 * time.Second
	if *every {
		pause = time.Minute
	}
	f := newFleet(t, service.Pings, 2, 30*time.Millisecond)
	f.useTLS()
	f.start(1)
	paused := f.current[1]
	f.await("the first pings", func() bool { return f.peer(paused, 0).Pings > 0 })
	paused.Pause()
	f.start(0)
	time.Sleep(pause)
	paused.Resume()
	f.expectNoLoss(f.current[0], 1, service.Peer{})
}
