package raft

import (
	"reflect"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
)

func clientOfGroup(g *actortest.RealGroup, ids ...ID) *Client {
	var pids []*actor.PID
	for _, id := range ids {
		pids = append(pids, g.PIDs[id])
	}
	c := NewClient(g.System, pids...)
	g.Cleanup(c.Close)
	return c
}

// spawnMember spawns a founder, and returns its raftActor.
func spawnMember(f *actortest.Fixture, id node.ID) *raftActor {
	f.Helper()
	journal := &actortest.Journal{}
	r, err := newRaftActor(f.System.Root, f.Config(id), func() machine.Machine { return journal })
	if err != nil {
		f.Fatal(err)
	}
	pid, err := f.System.Root.SpawnNamed(r.props(), actorname.MemberName("g", id))
	if err != nil {
		f.Fatal(err)
	}
	f.PIDs[id], f.Machines[id] = pid, journal
	f.Settle()
	return r
}

// spawnMembers is NewGroup, but returns the raftActors.
func spawnMembers(
	tb testing.TB, configure func(*config.Config), ids ...node.ID,
) (f *actortest.Fixture, leader node.ID, members map[node.ID]*raftActor) {
	tb.Helper()
	f, members = actortest.NewFixture(tb, ids...), map[node.ID]*raftActor{}
	f.Configure = configure
	for _, id := range ids {
		members[id] = spawnMember(f, id)
	}
	return f, f.Elect(), members
}

// private returns an unexported field of a subject, for checks that its queues stay bounded.
func private[T any](subject *T, path ...string) reflect.Value {
	v := reflect.ValueOf(subject).Elem()
	for _, name := range path {
		v = v.FieldByName(name)
	}
	return v
}
