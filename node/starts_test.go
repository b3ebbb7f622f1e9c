package node_test

import (
	"testing"

	"example.com/raftactor/internal/harness/nodetest"
	"example.com/raftactor/node"
)

// ledByOne returns a group of three that has applied one command.
func ledByOne(t *testing.T, options nodetest.Options) *nodetest.Cluster {
	c := nodetest.New(options)
	t.Cleanup(func() {
		if err := c.Err(); err != nil {
			t.Error(err)
		}
	})
	c.Bootstrap(1, 2, 3)
	c.Elect(1)
	c.Run(4)
	c.Propose(1, "first")
	c.Run(4)
	return c
}

// copyAndRestart returns a copy of a member's storage from before its new start.
func copyAndRestart(c *nodetest.Cluster, id node.ID) *nodetest.Log {
	c.Crash(id)
	old := c.Member(id).Log().Copy()
	c.Restart(id)
	c.Run(6)
	return old
}

// Members 2 and 3 only follow, and member 3 restarts before it meets the copy.
func TestAnOldCopyLosesNoCommand(t *testing.T) {
	c := ledByOne(t, nodetest.Options{})
	old := copyAndRestart(c, 2)
	c.Crash(3)
	c.Propose(1, "second")
	c.Run(2)
	c.Crash(1)
	c.Crash(2)
	c.PutBack(2, old)
	c.Restart(2)
	c.Restart(3)
	c.Run(60)
	if c.Leader() != nil || c.Member(2).Log().Incarnation() == old.Incarnation() {
		t.Fatalf("the copy counts: %v", c.Members())
	}
	c.Restart(1)
	c.Run(60)
	if got := c.Member(3).Machine().Commands(); len(got) != 2 {
		t.Errorf("got the commands %q, want both", got)
	}
}

// The configuration names no incarnation of the learner, and the leader has forgotten it.
func TestALearnerOnAnOldCopyCatchesUp(t *testing.T) {
	c := ledByOne(t, nodetest.Options{})
	c.StartJoiner(4)
	c.Step(1, &node.AddMember{ID: 4})
	c.Run(6)
	old := copyAndRestart(c, 4)
	c.Crash(4)
	c.Propose(1, "second")
	c.Run(30)
	c.PutBack(4, old)
	c.Restart(4)
	c.Run(30)
	if got := c.Member(4).Machine().Commands(); len(got) != 2 {
		t.Errorf("got the commands %q, want both", got)
	}
}
