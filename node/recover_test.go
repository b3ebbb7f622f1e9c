package node_test

import (
	"errors"
	"testing"

	"example.com/raftactor/internal/harness/nodetest"
	"example.com/raftactor/node"
)

// TestRecoveredGroup: founders 2 and 3 are lost. Member 1 continues alone, with all entries of its
// log, and emptied members join it. When the old member 3 comes back, both sides report that, and
// nothing mixes.
func TestRecoveredGroup(t *testing.T) {
	for name, snapshotEntries := range map[string]int{"log": node.Unlimited, "snapshot": 10} {
		t.Run(name, func(t *testing.T) {
			reported := map[node.ID]bool{}
			c := nodetest.New(nodetest.Options{
				Seed: 5, Unchecked: true,
				Node: node.Config{SnapshotEntries: snapshotEntries, RetainEntries: 1, MessageBytesMax: 100},
				Observe: func(id node.ID, _ node.Event, actions []node.Action) {
					for _, a := range actionsOf[*node.ProtocolViolation](actions) {
						reported[id] = reported[id] || a.Kind == node.OtherGroup
					}
				},
			})
			c.Bootstrap(1, 2, 3)
			c.Elect(3)
			c.Run(4)
			for range 30 {
				c.Propose(3, "old")
				c.Settle()
			}
			c.Isolate(3)
			c.Propose(3, "lost")
			c.Run(1)
			for id := node.ID(1); id <= 3; id++ {
				c.Crash(id)
			}
			c.Heal()

			log := c.Member(1).Log()
			if err := node.Recover(log, 1, 77); err != nil {
				t.Fatal(err)
			}
			log.PartialSync(log.Pending())
			c.Wipe(2, false)
			c.Restart(1)
			c.Restart(2)
			c.Run(30)
			c.Step(1, &node.AddMember{ID: 2})
			c.Run(60)
			c.Step(1, &node.Promote{ID: 2})
			c.Propose(1, "new")
			c.Run(4)
			if len(reported) > 0 {
				t.Errorf("members %v report another group", reported)
			}

			c.Restart(3)
			c.Run(60)
			for id, want := range map[node.ID]string{1: "new", 2: "new", 3: "old"} {
				got := c.Member(id).Machine().Commands()
				if count := len(got); count < 30 || string(got[count-1]) != want {
					t.Errorf("member %d has applied %d commands, want the last one to be %s", id, count, want)
				}
			}
			if n := c.Member(2).Node(); !n.Configuration().IsVoter(2) || n.Configuration().Group != 77 {
				t.Errorf("member 2 has the configuration %v", n.Configuration())
			}
			if !reported[1] || !reported[3] {
				t.Errorf("members %v report another group, want 1 and 3", reported)
			}
		})
	}
}

// TestRestoredGroup: a snapshot of another group has a new configuration. The leader records the
// member's address and system.
func TestRestoredGroup(t *testing.T) {
	c := nodetest.New(nodetest.Options{Seed: 5, Unchecked: true, Node: node.Config{System: "s"}})
	c.StartJoiner(1)
	c.Crash(1)
	log := c.Member(1).Log()
	want := node.Member{ID: 1, Suffrage: node.Voter, Incarnation: log.Incarnation()}
	restored := node.NewConfiguration(want)
	restored.Group = 77
	if err := errors.Join(
		log.SetHardState(node.HardState{Term: 4}),
		log.Install(node.SnapshotMeta{Index: 9, Term: 4, Configuration: restored, ConfigurationIndex: 2, Handle: 1}),
	); err != nil {
		t.Fatal(err)
	}
	log.PartialSync(log.Pending())
	c.Restart(1)
	c.Step(1, &node.Campaign{})
	c.Settle()
	want.System, want.Address = "s", "db1:7001"
	c.Step(1, &node.AddMember{ID: 1, Address: want.Address, Incarnation: want.Incarnation})
	c.Run(2)
	if got := c.Member(1).Node().Configuration(); got.Group != 77 || len(got.Members) != 1 || got.Members[0] != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// With the group id, a stranger could speak as a leader.
func TestStrangersDoNotLearnTheGroupID(t *testing.T) {
	var replies []node.GroupID
	c := nodetest.New(nodetest.Options{Unchecked: true, Observe: func(_ node.ID, _ node.Event, actions []node.Action) {
		for _, a := range actionsOf[*node.Send](actions) {
			if a.To == 99 {
				replies = append(replies, a.Message.Head().Group)
			}
		}
	}})
	c.Bootstrap(1, 2, 3)
	c.Elect(1)
	c.Run(4)
	for _, guess := range []node.GroupID{0, 123} {
		c.Step(2, &node.Receive{Message: &node.Heartbeat{
			Round: 1,
			From:  99, To: 2, FromIncarnation: 5, FromStart: 5, Term: 9, Group: guess,
		}})
	}
	if id := c.Member(2).Node().Status().Group; len(replies) != 1 || replies[0] == id || replies[0] == 123 {
		t.Errorf("got replies with the ids %x, want one that is neither %x nor the guess", replies, id)
	}
}
