package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// problemOf returns the problem of one kind in a member's status, or nil.
func problemOf(f *actortest.Fixture, id node.ID, kind raftpb.Problem_Kind) *raftpb.Problem {
	f.Helper()
	for _, p := range f.Status(id).Problems {
		if p.Kind == kind {
			return p
		}
	}
	return nil
}

// TestTheMissingFounderIsNamed: by the status and by the answer to a proposal, until it has been up.
func TestTheMissingFounderIsNamed(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Spawn(1, &actortest.Journal{})
	f.Spawn(2, &actortest.Journal{})
	f.Pass(60)
	for _, id := range []node.ID{1, 2} {
		if p := problemOf(f, id, raftpb.Problem_FOUNDING); p == nil || p.Member != 3 ||
			!strings.Contains(p.Detail, "3 (host-3)") {
			t.Errorf("member %d reports %v, want FOUNDING with founder 3 and its address", id, p)
		}
	}
	in := f.AskAsClient(1, &raftpb.Propose{})
	f.Settle()
	if r := f.Rejected(in, raftpb.Code_NOT_LEADER,
		raftpb.Outcome_NOT_APPLIED); !strings.Contains(r.Detail,
		"waiting for the founders 3 (host-3)") {
		t.Errorf("the rejection says %q, want the missing founder", r.Detail)
	}
	f.Spawn(3, &actortest.Journal{})
	leader := f.Elect()
	if p := problemOf(f, 1, raftpb.Problem_FOUNDING); p != nil {
		t.Errorf("after the founding member 1 still reports %v", p)
	}
	f.Apply(leader, "late")
}

// TestSpawnNamesEveryFaultOfTheIdentity: a copied flag must not lead to a member that never finds a leader.
func TestSpawnNamesEveryFaultOfTheIdentity(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.SpawnFounders()
	f.Elect()
	f.Stop(3)
	for name, c := range map[string]struct {
		change func(*config.Config)
		want   []string
	}{
		"another member's id": {func(c *config.Config) {
			c.Transport = actortest.Addressed{Transport: c.Transport, At: "host-2"}
		}, []string{
			"founder 3 has the address host-3", "system has the address host-2", "the address of member 2: is the ID wrong?",
		}},
		"another port": {func(c *config.Config) {
			c.Transport = actortest.Addressed{Transport: c.Transport, At: "host-9"}
		}, []string{
			"host-3", "host-9", "correct the ID or an address",
		}},
		"founders and address": {func(c *config.Config) {
			c.Transport, c.Members = actortest.Addressed{Transport: c.Transport, At: "host-9"},
				[]node.Member{{ID: 3, Address: "host-3"}}
		}, []string{"{3}", "{1 2 3}", "host-3", "host-9"}},
		"one address twice": {func(c *config.Config) {
			c.Transport, c.Members = actortest.Addressed{Transport: c.Transport, At: "a"},
				[]node.Member{{ID: 1, Address: "a"}, {ID: 2, Address: "b"}, {ID: 3, Address: "a"}}
		}, []string{"the founders 1 and 3 have the same address a"}},
	} {
		cfg := f.Config(3)
		c.change(&cfg)
		_, err := spawn.RaftActor(f.System.Root, cfg, func() machine.Machine { return &actortest.Journal{} })
		if err == nil {
			t.Fatalf("%s: the member starts", name)
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q does not say %q", name, err, want)
			}
		}
	}
	f.Spawn(3, &actortest.Journal{})
}

// TestTheGroupRecordsANewAddress: machines move, so that is no error.
func TestTheGroupRecordsANewAddress(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	f.Stop(3)
	f.Configure = func(c *config.Config) {
		c.Transport, c.Members = actortest.Addressed{Transport: c.Transport, At: "moved"}, nil
	}
	f.Spawn(3, &actortest.Journal{})
	if p := problemOf(f, 3, raftpb.Problem_ADDRESS_CHANGED); p == nil ||
		!strings.Contains(p.Detail, "moved") || !strings.Contains(p.Detail, "host-3") {
		t.Errorf("got %v, want both addresses", p)
	}
	if got := f.Status(3).Address; got != "moved" {
		t.Errorf("the status has the address %q, want that of the transport", got)
	}
	f.Pass(200)
	if p := problemOf(f, 3, raftpb.Problem_ADDRESS_CHANGED); p != nil {
		t.Errorf("the group still has the old address: %v", p)
	}
	for id := node.ID(1); id <= 3; id++ {
		if got := f.Status(id).Members[2].Address; got != "moved" {
			t.Errorf("member %d knows the address %q", id, got)
		}
	}
}

func TestTheLoneFounderOfAGrownGroupIsReminded(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	if p := problemOf(f, 1, raftpb.Problem_LONE_FOUNDER); p != nil {
		t.Errorf("a group of one reports %v", p)
	}
	f.SpawnJoiner(2, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, 1, actortest.AddLearner(2, "host-2"))
	if p := problemOf(f, 1, raftpb.Problem_LONE_FOUNDER); p == nil ||
		!strings.Contains(p.Detail, "without Config.Members") {
		t.Errorf("got %v, want the remedy", p)
	}
}

// deliver has a member receive a message of a peer, with the header that the peer would use.
func deliver(f *actortest.Fixture, m node.Message, change func(*node.Header)) {
	f.Helper()
	h := m.Head()
	from, to := f.Stores[h.From].Storage.Log(), f.Stores[h.To].Storage.Log()
	h.FromIncarnation, h.FromStart = from.Incarnation(), from.Start()
	h.ToIncarnation, h.ToStart = to.Incarnation(), to.Start()
	change(h)
	f.Network.Links[actortest.MemberKey{
		Group: "g", ID: h.To,
	}].Inbox.Deliver(&node.PeerEnvelope{
		Group: "g", From: h.From, To: h.To, Messages: []node.Message{m},
	})
	f.Settle()
}

// TestAMemberOnAnOldBackupNamesItsOwnStorage: the cause is its disk, and not the leader.
func TestAMemberOnAnOldBackupNamesItsOwnStorage(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	term := node.Term(f.Status(leader).Term)
	deliver(f, &node.Heartbeat{
		From: leader, To: follower, Term: term, Round: 1,
	}, func(h *node.Header) {
		h.ToStart = node.NewStart(99, 1)
	})
	if got := actortest.Events[*event.StorageOutdated](f); len(got) != 1 ||
		got[0].Member != follower {
		t.Errorf("got the events %v, want one StorageOutdated of member %d", got, follower)
	}
	if p := problemOf(f, follower, raftpb.Problem_STORAGE_OUTDATED); p == nil ||
		p.Member != uint64(follower) || !strings.Contains(p.Detail, "old backup") {
		t.Errorf("got %v, want the member's own storage as the cause", p)
	}
	f.Apply(leader, "the others go on")
}

// TestAPeerOfAnotherGroupIsReportedOnce: it was founded separately under the same name. Its messages have no effect.
func TestAPeerOfAnotherGroupIsReportedOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	term := node.Term(f.Status(leader).Term)
	for range 3 {
		deliver(f, &node.Heartbeat{
			From: leader, To: follower, Term: term + 1, Round: 1,
		}, func(h *node.Header) {
			h.Group = 12345
		})
	}
	if got := actortest.Events[*event.GroupConflict](f); len(got) != 1 || got[0].Peer != leader ||
		!strings.Contains(got[0].Detail, "bootstrapped separately") {
		t.Errorf("got %v, want one GroupConflict with member %d", got, leader)
	}
	if p := problemOf(f, follower, raftpb.Problem_GROUP_CONFLICT); p == nil ||
		p.Member != uint64(leader) {
		t.Errorf("got %v, want GROUP_CONFLICT with member %d", p, leader)
	}
	if got := f.Status(follower).Term; got != uint64(term) {
		t.Errorf("the follower is in term %d, want %d", got, term)
	}
	f.Pass(int(faultInterval/actortest.Step) + 1)
	if p := problemOf(f, follower, raftpb.Problem_GROUP_CONFLICT); p != nil {
		t.Errorf("a minute later the member still reports %v", p)
	}
}

// The namesake's member has the ID of this member's leader, whose messages must not end the report.
func TestANamesakeIsReportedUntilItFallsSilent(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	heartbeat := &node.Heartbeat{From: leader, To: follower, Group: 12345}
	f.Network.Links[actortest.MemberKey{
		Group: "g", ID: follower,
	}].Inbox.(hooks.Receiver).Refused(&node.PeerEnvelope{
		From: leader, FromAddress: "prod-1", Messages: []node.Message{heartbeat},
	})
	f.Settle()
	f.Apply(leader, "the own leader is heard")
	p := problemOf(f, follower, raftpb.Problem_GROUP_CONFLICT)
	if !strings.Contains(p.GetDetail(), "prod-1") {
		t.Errorf("got %v, want GROUP_CONFLICT with the address", p)
	}
	f.Pass(int(otherGroupSilence/actortest.Step) + 1)
	if p := problemOf(f, follower, raftpb.Problem_GROUP_CONFLICT); p != nil {
		t.Errorf("after the silence the member still reports %v", p)
	}
}

func TestTheStatusOfAnotherGroupMovesNoMember(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	f.System.Root.Send(f.PIDs[1],
		&belonging.PeerStatus{Status: &raftpb.Status{Id: 2, GroupId: 5, Address: "other"}})
	f.Settle()
	if m, _ := f.Network.Configured(1).Member(node.ID(2)); m.Address != "host-2" {
		t.Error(m.Address)
	}
}

func TestAMemberMovesBack(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	id := f.Others(leader)[0]
	s := f.Status(id)
	home := raftstatus.Member(s, uint64(id)).Address
	s.Address = "elsewhere"
	// This is the reply to probeRemoval.
	f.System.Root.Send(f.PIDs[leader], &belonging.PeerStatus{Status: s})
	for _, address := range []string{"elsewhere", home} {
		actortest.Done[*raftpb.MembersChanged](f, leader, &raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_ADD, Id: s.Id, Address: address,
			Incarnation: s.Incarnation,
		})
	}
	if m, _ := f.Network.Configured(leader).Member(id); m.Address != home {
		t.Errorf("the transport has %q, want %q", m.Address, home)
	}
}
