package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestALeaderWhoseEntriesAreLostIsReplaced(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if m, ok := m.(*node.AppendEntries); ok && e.From == leader && len(m.Entries) > 0 {
				f.Network.Lose(e)
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	f.Propose(leader, "lost")
	isStalled := func() bool {
		return problemOf(f, leader, raftpb.Problem_REPLICATION_STALLED) != nil
	}
	f.Until("the leader reports it", isStalled)
	f.Until("the problem ends", func() bool { return !isStalled() })
	if got := f.Leader(); got == leader {
		t.Errorf("member %d leads again", got)
	}
	f.Apply(f.Leader(), "next")
}

func TestAnIdleGroupReplacesASilentLeader(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) {
		c.Transport = actortest.Addressed{Transport: c.Transport, At: c.Members[c.ID-1].Address}
	}
	f.SpawnFounders()
	leader := f.Elect()
	cfg := f.Config(leader).WithDefaults()
	timeout := cfg.Ticks(cfg.ElectionTimeout)
	f.Pass(3 * timeout)
	others := f.Others(leader)
	f.Network.Isolate(leader, others...)
	for _, id := range others {
		f.Network.Links[actortest.MemberKey{
			Group: "g", ID: id,
		}].Inbox.(node.SilenceReceiver).Silent(leader, 1e9)
	}
	f.Pass(timeout * 3 / 2)
	if got := node.ID(f.Status(others[0]).Leader); got == leader {
		t.Errorf("member %d still follows member %d", others[0], got)
	}
}
