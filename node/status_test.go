package node

import "testing"

func TestStatusOfALeader(t *testing.T) {
	s := start(t, given{}).leads()
	s.proposes("a", "bb")
	s.does(&TransferLeadership{Target: 2})
	o := s.Status()
	equal(t, "transfer target", o.TransferTarget, 2)
	equal(t, "uncommitted", o.UncommittedBytes, 2*entryBytesOverhead+3)
	equal(t, "applied", o.Applied, 2)
	equal(t, "applied by the machine", o.MachineApplied, 0)
	s.does(&MachineApplied{Index: 2})
	equal(t, "applied by the machine", s.Status().MachineApplied, 2)
	s.gets(&AppendEntriesReply{Header: s.re(2, s.hardState.Term+1)})
	o = s.Status()
	equal(t, "role", o.Role, Follower)
	equal(t, "uncommitted of a follower", o.UncommittedBytes, 0)
}

func TestStatusOfALeaderHasItsPeers(t *testing.T) {
	s := start(t, given{}).leads()
	s.proposes("a")
	want := PeerStatus{
		ID: 2, State: "replicate", Match: 2, Next: 4, InflightMessages: 1, InflightBytes: entryBytesOverhead + 1,
		Active: true,
	}
	if got := s.Status().Peers; len(got) != 2 || got[0] != want {
		t.Errorf("got %+v, want %+v and another one", got, want)
	}
	s.gets(&AppendEntriesReply{Header: s.re(2, s.hardState.Term+1)})
	if got := s.Status().Peers; len(got) != 0 {
		t.Errorf("a follower knows of %+v", got)
	}
}
