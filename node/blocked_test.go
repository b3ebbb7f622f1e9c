package node

import "testing"

// waitsForEntries lets up to 200 ticks pass in which both followers answer heartbeats. It calls
// each in every 20th tick.
func (s *subject) waitsForEntries(each func()) *subject {
	s.proposes("a")
	s.syncs()
	for i := 0; i < 200 && s.role == Leader; i++ {
		s.gets(s.pulse(2))
		s.gets(s.pulse(3))
		if i%20 == 0 {
			each()
		}
		s.ticks(1)
	}
	return s
}

func (s *subject) losesConnections() {
	s.does(&Unreachable{Peer: 2})
	s.does(&Unreachable{Peer: 3})
}

func TestALeaderWhoseEntriesAreLostStepsDown(t *testing.T) {
	s := start(t, given{}).leads()
	s.waitsForEntries(s.losesConnections)
	equal(t, "role", s.role, Follower)
	equal(t, "stalled", s.Status().ReplicationStalled, true)
	want(t, s.ticks(4*s.cfg.ElectionTicks))
	wantSome(t, s.timesOut(), "->2 PreVote")
	equal(t, "stalled under another leader", s.follows(2, 3).Status().ReplicationStalled, false)
}

func TestALeaderStaysOnASlowLink(t *testing.T) {
	s := start(t, given{}).leads()
	s.waitsForEntries(func() { s.does(&Unreachable{Peer: 3}) })
	equal(t, "role", s.role, Leader)
	equal(t, "stalled", s.Status().ReplicationStalled, true)
	s.gets(s.ack(2, s.last()))
	equal(t, "stalled after a commit", s.Status().ReplicationStalled, false)
}

func TestALeaderStaysOnALossyLinkWithProgress(t *testing.T) {
	s := start(t, given{}).leads()
	s.waitsForEntries(func() {
		s.gets(s.ack(2, s.last()))
		s.proposes("b")
		s.syncs()
		s.losesConnections()
	})
	equal(t, "role", s.role, Leader)
	equal(t, "stalled", s.Status().ReplicationStalled, false)
}

func TestALeaderForgetsTheLossesOfAPeerThatWasDown(t *testing.T) {
	s := start(t, given{}).leads()
	s.proposes("a")
	s.syncs()
	for range 2 * blockedTimeouts * s.cfg.ElectionTicks { // member 2 is down
		s.does(&Unreachable{Peer: 2})
		s.gets(s.pulse(3))
		s.ticks(1)
	}
	for range 2 * s.cfg.ElectionTicks { // member 2 has returned, and member 3 is down
		s.gets(s.pulse(2))
		s.ticks(1)
	}
	equal(t, "role", s.role, Leader)
}
