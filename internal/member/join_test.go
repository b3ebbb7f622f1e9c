package member

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// answerAs spawns an actor that stands in for a member with this status.
func answerAs(t *testing.T, system *actor.ActorSystem, id raft.ID, s *raft.Status) {
	_, err := system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raft.GetStatus); ok {
			ctx.Respond(s)
		}
	}), raft.Name(s.Group, id))
	if err != nil {
		t.Fatal(err)
	}
}

func TestAJoinerAsksTheLeaderInsteadOfALaggingContact(t *testing.T) {
	for _, knownLeader := range []uint64{0, 2} {
		system, members := actor.NewActorSystem(), []*raft.MemberInfo{{Id: 1}, {Id: 2}, {Id: 3}}
		leader := &raft.Status{Group: "g", Id: 2, Role: raft.Status_LEADER, Members: members[:2]}
		lagging := &raft.Status{Group: "g", Id: 1, Leader: knownLeader, Members: members}
		answerAs(t, system, 2, leader)
		cfg := Config{Name: "g", Join: system.Address()}
		answerAs(t, system, 0, lagging)
		if got, err := newMember(system, nil, cfg).findGroup(t.Context(), cfg); got != leader {
			t.Errorf("got %v, %v, want the leader's status", got, err)
		}
	}
}
