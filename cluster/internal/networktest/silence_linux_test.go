package networktest

import (
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
)

// expectNoLoss checks that the pings of a process to a host have all got their echo, since the
// counts before.
func (s *site) expectNoLoss(p *process, host int, before service.Peer) {
	s.t.Helper()
	sent := s.peer(p, host).Pings
	now := time.Now()
	s.await("a later echo", func() bool { return s.peer(p, host).LastEchoed.After(now) })
	got := s.peer(p, host)
	if echoes, pings := got.Echoes-before.Echoes, sent-before.Pings; echoes < pings {
		s.t.Errorf("host %d got %d echoes for %d pings", p.host+1, echoes, pings)
	}
	if losses := got.Losses - before.Losses; losses > 0 {
		s.t.Errorf("host %d has lost %d connections", p.host+1, losses)
	}
}

// The limit for a dial must not count the handshake, or remoting would use up its attempts.
func TestAFirstContactToAPausedProcessLosesNothing(t *testing.T) {
	t.Parallel()
	pause := 8 * time.Second
	if *every {
		pause = time.Minute
	}
	s := newSite(t, service.Pings, 2, 30*time.Millisecond)
	s.start(1)
	paused := s.current[1]
	s.await("the first pings", func() bool { return s.peer(paused, 0).Pings > 0 })
	paused.Pause()
	s.start(0)
	time.Sleep(pause)
	paused.Resume()
	s.expectNoLoss(s.current[0], 1, service.Peer{})
}
