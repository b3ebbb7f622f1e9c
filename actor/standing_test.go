package raft

import (
	"testing"

	"example.com/raftactor/node"
)

func TestALeaderWhoseEntriesAreLostIsReplaced(t *testing.T) {
	f, leader := newGroup(t)
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if m, ok := m.(*node.AppendEntries); ok && e.From == leader && len(m.Entries) > 0 {
				f.network.lose(e)
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	f.propose(leader, "lost")
	isStalled := func() bool { return f.problemOf(leader, Problem_REPLICATION_STALLED) != nil }
	f.until("the leader reports it", isStalled)
	f.until("the problem ends", func() bool { return !isStalled() })
	if got := f.leader(); got == leader {
		t.Errorf("member %d leads again", got)
	}
	f.apply(f.leader(), "next")
}

func TestAnIdleGroupReplacesASilentLeader(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.Transport = addressed{c.Transport, c.Members[c.ID-1].Address} }
	f.spawnFounders()
	leader := f.elect()
	cfg := f.config(leader).withDefaults()
	timeout := cfg.ticks(cfg.ElectionTimeout)
	f.pass(3 * timeout)
	others := f.others(leader)
	f.network.isolate(leader, others...)
	for _, id := range others {
		f.network.links[memberKey{"g", id}].inbox.(node.SilenceReceiver).Silent(leader, 1e9)
	}
	f.pass(timeout * 3 / 2)
	if got := ID(f.status(others[0]).Leader); got == leader {
		t.Errorf("member %d still follows member %d", others[0], got)
	}
}
