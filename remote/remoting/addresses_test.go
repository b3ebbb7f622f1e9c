package remoting_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/remoting"
)

// backUp returns the name of a new backup.
func (s *site) backUp() string {
	s.t.Helper()
	file, err := os.Create(filepath.Join(s.t.TempDir(), "bank.backup"))
	check(s.t, err)
	check(s.t, backUp(patient(s.t), s.client, s.pid, file))
	return file.Name()
}

func TestALoneMemberGrowsWhateverAddressItsLogLists(t *testing.T) {
	sampletest.SkipIfQuick(t)
	// Each case leaves a group with the value 1 in the directory of first.
	for name, prepare := range map[string]func(t *testing.T, first, other *site){
		"restored": func(t *testing.T, first, other *site) {
			bootstrap(other)
			ctl(t, "is restored", "restore", other.backUp(), first.dir)
			other.stop()
		},
		"begun without an address": func(_ *testing.T, first, _ *site) {
			first.startWith(raft.NewMemoryTransport(), raft.Member{ID: 1})
			first.add(1)
			first.stop()
		},
		"begun on another host": func(_ *testing.T, first, other *site) {
			other.id, other.dir = first.id, first.dir
			bootstrap(other)
			other.stop()
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s := newSites(t, 4)
			prepare(t, s[0], s[3])
			s[0].start()
			s[0].grow(s[1])
			s[0].grow(s[2])
			s[0].expectAddresses(s[:3]...)
			if log := s[0].log.String(); strings.Contains(log, "cannot reach this one") {
				t.Errorf("got a false alarm:\n%s", log)
			}

			s[0].stop() // it misses the member that leads at its return
			s[1].add(2)
			s[3].id, s[3].dir = 4, t.TempDir()
			s[1].grow(s[3])
			stopAll(s...)
			for _, next := range []*site{s[3], s[2], s[1]} {
				next.start()
			}
			s[3].lead()
			s[0].start()
			s[0].add(3)
			expectValues(s, 1, 2, 3)
			s[0].expectAddresses(s...)
		})
	}
}

// writeLog gives a site the log that release 0.9 writes for some configurations, which depend on
// the storage's incarnation.
func (s *site) writeLog(configurations func(own node.Incarnation) []node.Configuration) {
	store, err := persist.Open(s.dir, persist.Options{})
	check(s.t, err)
	storage, err := store.Open("bank", s.id)
	check(s.t, err)
	log := storage.Log()
	all := configurations(log.Incarnation())
	check(s.t, log.SetHardState(node.HardState{Term: 1}))
	check(s.t, log.SetFounders(all[0]))
	for k, c := range all {
		check(s.t, log.Append([]node.Entry{
			{Index: node.Index(k + 1), Term: 1, Kind: node.EntryConfiguration, Data: c.Encode()},
		}))
	}
	log.SetCommit(log.LastIndex())
	check(s.t, storage.Close())
	check(s.t, store.Close())
}

func TestAStoredLearnerThatCouldNotReplyBecomesAVoter(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, spell := range map[string]func(first, learner string) (string, string){
		"no address": func(_, learner string) (string, string) { return "", learner },
		"spaces": func(first, learner string) (string, string) {
			return " " + first, " " + learner
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s := newSites(t, 2)
			first := node.Member{ID: 1, Suffrage: node.Voter}
			learner := node.Member{ID: 2, Suffrage: node.Learner}
			first.Address, learner.Address = spell(s[0].address(), s[1].address())
			s[0].writeLog(func(own node.Incarnation) []node.Configuration {
				founding := node.NewConfiguration(first)
				first.Incarnation = own
				return []node.Configuration{
					founding, {Group: 7, Members: []node.Member{first, learner}},
				}
			})
			s[0].start()
			s[0].grow(s[1]) // which repeats AddMember
			s[1].add(1)
			s[1].expectAddresses(s...)
		})
	}
}

func TestReplaceMemberChangesAnAddress(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSites(t, 5)
	bootstrap(s[:3]...)
	s[2].stop()
	moved := s[4]
	moved.id, moved.dir = s[2].id, s[2].dir
	moved.start(foundersAt(s[0], s[1], moved)...)
	incarnation := moved.status().Incarnation
	check(t, s[0].client.ReplaceMember(patient(t), moved.id, moved.address(), incarnation))
	group := []*site{s[0], s[1], moved}
	expectValues(group, 1)
	s[1].expectAddresses(group...)

	s[0].stop()
	moved.add(2) // it still votes
	moved.lead()
	moved.grow(s[3])
	expectValues([]*site{s[1], moved, s[3]}, 1, 2)
}

func TestAMemberRepliesToTheAddressOfItsLeader(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts := startHosts(t, 3, remoting.Prepare)
	follower, leader := newStub(t, hosts[0], 1), newStub(t, hosts[1], 2)
	former := newStub(t, hosts[2], 2)
	list := func(s *stub, incarnation node.Incarnation) {
		follower.link.Configure(node.NewConfiguration(
			node.Member{ID: 2, Incarnation: incarnation, Address: s.system.Address()}))
	}
	// expectRoute sends to the address of former, after a heartbeat of leader's incarnation 5.
	expectRoute := func(want *stub, then func()) {
		t.Helper()
		before := follower.heartbeats.Load()
		waittest.Until(t, "a heartbeat", func() bool {
			header := node.Header{FromIncarnation: 5}
			leader.send(follower, &node.Heartbeat{Header: header, Round: 1})
			return follower.heartbeats.Load() > before
		})
		then()
		before = want.entries.Load()
		waittest.Until(t, "a reply", func() bool {
			follower.send(former, &node.HeartbeatReply{})
			return want.entries.Load() > before
		})
	}
	expectRoute(leader, func() {}) // a new member has no configuration
	list(former, 5)
	expectRoute(leader, func() {})
	list(former, 6) // the heartbeat comes from a namesake
	expectRoute(former, func() {})
	list(leader, 5)
	expectRoute(former, func() { list(former, 6) }) // the group has replaced the leader
}
