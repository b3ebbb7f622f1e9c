package node_test

import (
	"testing"

	"example.com/raftactor/internal/harness/nodetest"
	"example.com/raftactor/node"
)

// recoverAs makes a member the only one of another group.
func recoverAs(t *testing.T, c *nodetest.Cluster, id node.ID, group node.GroupID) {
	t.Helper()
	c.Crash(id)
	log := c.Member(id).Log()
	if err := node.Recover(log, id, group); err != nil {
		t.Fatal(err)
	}
	log.PartialSync(log.Pending())
	c.Restart(id)
	c.Run(60)
}

func TestTheOldGroupStopsWhenItMeetsItsSuccessor(t *testing.T) {
	c := ledByOne(t, nodetest.Options{Unchecked: true})
	old := c.Member(1).Node().Status().Group
	c.Cut(2, 3) // member 2 learns it from member 1
	recoverAs(t, c, 3, old.Successor(5))
	for range 2 {
		for id, by := range map[node.ID]node.ID{1: 3, 2: 1} {
			s := c.Member(id).Node().Status()
			if s.SupersededBy != by || s.Leader != node.None || s.LastIndex != 4 {
				t.Fatalf("member %d: got %+v, want it superseded by %d, with its log", id, s, by)
			}
			c.Crash(id)
			c.Restart(id)
		}
		c.Isolate(3)
		c.Run(60)
	}
	recoverAs(t, c, 1, old.Successor(6))
	if got := c.Member(1).Node().Role(); got != node.Leader {
		t.Errorf("a superseded member is %v after its own recovery, want leader", got)
	}
}

func TestAnUnrelatedGroupStopsNothing(t *testing.T) {
	c := ledByOne(t, nodetest.Options{Unchecked: true})
	recoverAs(t, c, 3, node.GroupID(77).Successor(5))
	if got := c.Member(1).Node().Role(); got != node.Leader {
		t.Errorf("got %v, want leader", got)
	}
}

// The group sends the drill nothing, but the drill sends to the group.
func TestASuccessorElsewhereStopsNothing(t *testing.T) {
	c := ledByOne(t, nodetest.Options{Unchecked: true})
	c.StartJoiner(9)
	recoverAs(t, c, 9, c.Member(1).Node().Status().Group.Successor(5))
	c.Step(9, &node.AddMember{ID: 1})
	c.Run(60)
	if got := c.Member(1).Node().Role(); got != node.Leader {
		t.Errorf("got %v, want leader", got)
	}
}
