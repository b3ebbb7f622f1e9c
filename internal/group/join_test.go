package group

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// answerStatus spawns an actor that stands in for a member with this status.
func answerStatus(t *testing.T, system *actor.ActorSystem, s *raft.Status) *actor.PID {
	pid, err := system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raft.GetStatus); ok {
			ctx.Respond(s)
		}
	}), raft.Name(s.Group, raft.ID(s.Id)))
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func TestAJoinerAsksTheLeaderInsteadOfALaggingContact(t *testing.T) {
	for _, knownLeader := range []uint64{0, 2} {
		system, members := actor.NewActorSystem(), []*raft.MemberInfo{{Id: 1}, {Id: 2}, {Id: 3}}
		leader := &raft.Status{Group: "g", Id: 2, Role: raft.Status_LEADER, Members: members[:2]}
		lagging := &raft.Status{Group: "g", Id: 1, Leader: knownLeader, Members: members}
		answerStatus(t, system, leader)
		m := newMember(system, nil, "g", 0)
		m.contacts = []*actor.PID{answerStatus(t, system, lagging)}
		if got, err := m.findGroup(t.Context()); got != leader {
			t.Errorf("got %v, %v, want the leader's status", got, err)
		}
	}
}
