package raft

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/node"
)

// problemOf returns the problem of one kind in a member's status, or nil.
func (f *fixture) problemOf(id ID, kind Problem_Kind) *Problem {
	f.Helper()
	for _, p := range f.status(id).Problems {
		if p.Kind == kind {
			return p
		}
	}
	return nil
}

// TestTheMissingFounderIsNamed: by the status and by the answer to a proposal, until it has been up.
func TestTheMissingFounderIsNamed(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawn(1, &journal{})
	f.spawn(2, &journal{})
	f.pass(60)
	for _, id := range []ID{1, 2} {
		if p := f.problemOf(id, Problem_FOUNDING); p == nil || p.Member != 3 || !strings.Contains(p.Detail, "3 (host-3)") {
			t.Errorf("member %d reports %v, want FOUNDING with founder 3 and its address", id, p)
		}
	}
	in := f.askAsClient(1, &Propose{})
	f.settle()
	if r := f.rejected(in, Code_NOT_LEADER, Outcome_NOT_APPLIED); !strings.Contains(r.Detail, "waiting for the founders 3 (host-3)") {
		t.Errorf("the rejection says %q, want the missing founder", r.Detail)
	}
	f.spawn(3, &journal{})
	leader := f.elect()
	if p := f.problemOf(1, Problem_FOUNDING); p != nil {
		t.Errorf("after the founding member 1 still reports %v", p)
	}
	f.apply(leader, "late")
}

// addressed is a transport with an address of its own.
type addressed struct {
	Transport
	address string
}

func (a addressed) Address() string { return a.address }

// TestSpawnNamesEveryFaultOfTheIdentity: a copied flag must not lead to a member that never finds a leader.
func TestSpawnNamesEveryFaultOfTheIdentity(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawnFounders()
	f.elect()
	f.stop(3)
	for name, c := range map[string]struct {
		change func(*Config)
		want   []string
	}{
		"another member's id": {func(c *Config) { c.Transport = addressed{c.Transport, "host-2"} }, []string{
			"founder 3 has the address host-3", "system has the address host-2", "the address of member 2: is the ID wrong?",
		}},
		"another port": {func(c *Config) { c.Transport = addressed{c.Transport, "host-9"} }, []string{
			"host-3", "host-9", "correct the ID or an address",
		}},
		"founders and address": {func(c *Config) {
			c.Transport, c.Members = addressed{c.Transport, "host-9"}, []Member{{ID: 3, Address: "host-3"}}
		}, []string{"{3}", "{1 2 3}", "host-3", "host-9"}},
		"one address twice": {func(c *Config) {
			c.Transport, c.Members = addressed{c.Transport, "a"}, []Member{{ID: 1, Address: "a"}, {ID: 2, Address: "b"}, {ID: 3, Address: "a"}}
		}, []string{"the founders 1 and 3 have the same address a"}},
	} {
		cfg := f.config(3)
		c.change(&cfg)
		_, err := Spawn(f.system.Root, cfg, func() Machine { return &journal{} })
		if err == nil {
			t.Fatalf("%s: the member starts", name)
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q does not say %q", name, err, want)
			}
		}
	}
	f.spawn(3, &journal{})
}

// TestTheGroupRecordsANewAddress: machines move, so that is no error.
func TestTheGroupRecordsANewAddress(t *testing.T) {
	f, _ := newGroup(t)
	f.stop(3)
	f.configure = func(c *Config) {
		c.Transport, c.Members = addressed{c.Transport, "moved"}, nil
	}
	f.spawn(3, &journal{})
	if p := f.problemOf(3, Problem_ADDRESS_CHANGED); p == nil || !strings.Contains(p.Detail, "moved") || !strings.Contains(p.Detail, "host-3") {
		t.Errorf("got %v, want both addresses", p)
	}
	if got := f.status(3).Address; got != "moved" {
		t.Errorf("the status has the address %q, want that of the transport", got)
	}
	f.pass(200)
	if p := f.problemOf(3, Problem_ADDRESS_CHANGED); p != nil {
		t.Errorf("the group still has the old address: %v", p)
	}
	for id := ID(1); id <= 3; id++ {
		if got := f.status(id).Members[2].Address; got != "moved" {
			t.Errorf("member %d knows the address %q", id, got)
		}
	}
}

func TestTheLoneFounderOfAGrownGroupIsReminded(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	if p := f.problemOf(1, Problem_LONE_FOUNDER); p != nil {
		t.Errorf("a group of one reports %v", p)
	}
	f.spawnJoiner(2, &journal{})
	done[*MembersChanged](f, 1, addLearner(2, "host-2"))
	if p := f.problemOf(1, Problem_LONE_FOUNDER); p == nil || !strings.Contains(p.Detail, "without Config.Members") {
		t.Errorf("got %v, want the remedy", p)
	}
}

// deliver has a member receive a message of a peer, with the header that the peer would use.
func (f *fixture) deliver(m node.Message, change func(*node.Header)) {
	f.Helper()
	h := m.Head()
	from, to := f.stores[h.From].storage.Log(), f.stores[h.To].storage.Log()
	h.FromIncarnation, h.FromStart = from.Incarnation(), from.Start()
	h.ToIncarnation, h.ToStart = to.Incarnation(), to.Start()
	change(h)
	f.network.links[memberKey{"g", h.To}].inbox.Deliver(&node.PeerEnvelope{Group: "g", From: h.From, To: h.To, Messages: []node.Message{m}})
	f.settle()
}

// TestAMemberOnAnOldBackupNamesItsOwnStorage: the cause is its disk, and not the leader.
func TestAMemberOnAnOldBackupNamesItsOwnStorage(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	term := node.Term(f.status(leader).Term)
	f.deliver(&node.Heartbeat{Header: node.Header{From: leader, To: follower, Term: term}, Round: 1}, func(h *node.Header) {
		h.ToStart = node.NewStart(99, 1)
	})
	if got := events[*StorageOutdated](f); len(got) != 1 || got[0].Member != follower {
		t.Errorf("got the events %v, want one StorageOutdated of member %d", got, follower)
	}
	if p := f.problemOf(follower, Problem_STORAGE_OUTDATED); p == nil || p.Member != uint64(follower) || !strings.Contains(p.Detail, "old backup") {
		t.Errorf("got %v, want the member's own storage as the cause", p)
	}
	f.apply(leader, "the others go on")
}

// TestAPeerOfAnotherGroupIsReportedOnce: it was founded separately under the same name. Its messages have no effect.
func TestAPeerOfAnotherGroupIsReportedOnce(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	term := node.Term(f.status(leader).Term)
	for range 3 {
		f.deliver(&node.Heartbeat{Header: node.Header{From: leader, To: follower, Term: term + 1}, Round: 1}, func(h *node.Header) {
			h.Group = 12345
		})
	}
	if got := events[*GroupConflict](f); len(got) != 1 || got[0].Peer != leader || !strings.Contains(got[0].Detail, "founded separately") {
		t.Errorf("got %v, want one GroupConflict with member %d", got, leader)
	}
	if p := f.problemOf(follower, Problem_GROUP_CONFLICT); p == nil || p.Member != uint64(leader) {
		t.Errorf("got %v, want GROUP_CONFLICT with member %d", p, leader)
	}
	if got := f.status(follower).Term; got != uint64(term) {
		t.Errorf("the follower is in term %d, want %d", got, term)
	}
	f.pass(int(faultInterval/step) + 1)
	if p := f.problemOf(follower, Problem_GROUP_CONFLICT); p != nil {
		t.Errorf("a minute later the member still reports %v", p)
	}
}

// The namesake's member has the ID of this member's leader, whose messages must not end the report.
func TestANamesakeIsReportedUntilItFallsSilent(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	heartbeat := &node.Heartbeat{Header: node.Header{From: leader, To: follower, Group: 12345}}
	f.network.links[memberKey{"g", follower}].inbox.(peerReceiver).Refused(&node.PeerEnvelope{
		From: leader, FromAddress: "prod-1", Messages: []node.Message{heartbeat},
	})
	f.settle()
	f.apply(leader, "the own leader is heard")
	p := f.problemOf(follower, Problem_GROUP_CONFLICT)
	if !strings.Contains(p.GetDetail(), "prod-1") {
		t.Errorf("got %v, want GROUP_CONFLICT with the address", p)
	}
	f.pass(int(namesakeSilence/step) + 1)
	if p := f.problemOf(follower, Problem_GROUP_CONFLICT); p != nil {
		t.Errorf("after the silence the member still reports %v", p)
	}
}

func TestTheStatusOfAnotherGroupMovesNoMember(t *testing.T) {
	f, _ := newGroup(t)
	f.system.Root.Send(f.pids[1], &memberStatus{&Status{Id: 2, GroupId: 5, Address: "other"}})
	f.settle()
	if m, _ := f.network.configured(1).Member(node.ID(2)); m.Address != "host-2" {
		t.Error(m.Address)
	}
}

func TestAMemberMovesBack(t *testing.T) {
	f, leader := newGroup(t)
	id := f.others(leader)[0]
	s := f.status(id)
	home := raftstatus.Member(s, uint64(id)).Address
	s.Address = "elsewhere"
	f.system.Root.Send(f.pids[leader], &memberStatus{s}) // the reply to probeRemoval
	for _, address := range []string{"elsewhere", home} {
		done[*MembersChanged](f, leader, &ChangeMembers{
			Change: ChangeMembers_ADD, Id: s.Id, Address: address, Incarnation: s.Incarnation,
		})
	}
	if m, _ := f.network.configured(leader).Member(id); m.Address != home {
		t.Errorf("the transport has %q, want %q", m.Address, home)
	}
}
