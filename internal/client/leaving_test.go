package client

import (
	"context"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A farMember stands for a member in another system. It opens sessions, and only counts queries and
// commands. The test answers its requests for a status.
type farMember struct {
	pid *actor.PID

	mu                sync.Mutex
	askers            []*actor.PID // guarded by mu
	queries, commands int          // guarded by mu
}

func newFarMember(system *actor.ActorSystem, address string, id node.ID) *farMember {
	m := &farMember{pid: actor.NewPID(address, actorname.MemberName("g", id))}
	process := delivery.Callback(func(message any, sender *actor.PID) {
		m.mu.Lock()
		defer m.mu.Unlock()
		switch message.(type) {
		case *raftpb.GetStatus:
			m.askers = append(m.askers, sender)
		case *raftpb.Query:
			m.queries++
		case *raftpb.OpenSession:
			delivery.Post(system, sender, &raftpb.SessionOpened{Session: 1})
		case *raftpb.Propose:
			m.commands++
		}
	})
	system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return process, pid.Address == address
	})
	return m
}

// answer replies to the open requests for a status, and returns their number.
func (m *farMember) answer(system *actor.ActorSystem, reply any) int {
	m.mu.Lock()
	askers := m.askers
	m.askers = nil
	m.mu.Unlock()
	for _, asker := range askers {
		delivery.Post(system, asker, reply)
	}
	return len(askers)
}

func (m *farMember) queryCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.queries
}

func (m *farMember) commandCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.commands
}

func TestALateCommandStaysOnlyAtAWorkingFollower(t *testing.T) {
	leader := &raftpb.Status{Group: "g", Id: 2, Term: 3, Leader: 2, Role: raftpb.Status_LEADER}
	fit := &raftpb.Status{Group: "g", Id: 1, Term: 3, Leader: 2}
	drained := &raftpb.Status{Group: "g", Id: 1, Term: 3, Leader: 2, UnfitReason: "drained"}
	knowsOfStall := proto.CloneOf(leader)
	knowsOfStall.Members = []*raftpb.MemberInfo{{Id: 1, Address: "a:1", MachineStalled: true}}
	noBetter := proto.CloneOf(knowsOfStall)
	noBetter.Members = append(noBetter.Members, &raftpb.MemberInfo{Id: 2, MachineStalled: true})
	reluctant := proto.CloneOf(knowsOfStall)
	reluctant.UnfitReason = "it has stepped down"
	hanging := proto.CloneOf(fit)
	hanging.Problems = []*raftpb.Problem{{Kind: raftpb.Problem_STORAGE_STALLED}}
	backlogged := proto.CloneOf(fit)
	backlogged.Problems = []*raftpb.Problem{{Kind: raftpb.Problem_MACHINE_BEHIND}}
	outdated := &raftpb.Status{Group: "g", Id: 1, Term: 2, Leader: 3}
	for name, c := range map[string]struct {
		replies []*raftpb.Status // in this order
		want    int              // commands at the leader
	}{
		"the member is fit":                {[]*raftpb.Status{fit, leader}, 0},
		"the member is only unfit to lead": {[]*raftpb.Status{drained, leader}, 0},
		"the leader knows of its stall":    {[]*raftpb.Status{fit, knowsOfStall}, 1},
		"the leader has stepped down once": {[]*raftpb.Status{fit, reluctant}, 1},
		"the leader is stalled, too":       {[]*raftpb.Status{fit, noBetter}, 0},
		"the member follows an old leader": {[]*raftpb.Status{outdated, leader}, 1},
		"the member's disk hangs":          {[]*raftpb.Status{hanging, leader}, 1},
		"the member has a backlog":         {[]*raftpb.Status{backlogged, leader}, 0},
		"the member is silent":             {[]*raftpb.Status{leader}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t)
			members := []*farMember{
				newFarMember(f.System, "a:1", 1), newFarMember(f.System, "b:1", 2),
			}
			f.PIDs[1], f.PIDs[2] = members[0].pid, members[1].pid
			f.Proposes(t.Context(), awayClient(f, 1, 2), "a")
			f.Until("the command", func() bool { return members[0].commandCount() == 1 })
			f.Pass(4) // the command is late
			for _, s := range c.replies {
				members[s.Id-1].answer(f.System, s)
				f.Pass(2)
			}
			if got := members[1].commandCount(); got != c.want {
				t.Errorf("the leader got %d commands, want %d", got, c.want)
			}
		})
	}
}

func TestALateReadLeavesOnlyAnUnwellMemberForAFitLeader(t *testing.T) {
	fitLeader := &raftpb.Status{Group: "g", Id: 2, Term: 3, Leader: 2, Role: raftpb.Status_LEADER}
	unfitLeader := &raftpb.Status{
		Group: "g", Id: 2, Term: 3, Leader: 2, Role: raftpb.Status_LEADER, UnfitReason: "slow",
	}
	fit := &raftpb.Status{Group: "g", Id: 1, Term: 3, Leader: 2}
	unfit := &raftpb.Status{Group: "g", Id: 1, Term: 3, Leader: 2, UnfitReason: "slow"}
	cutOff := &raftpb.Status{
		Group: "g", Id: 1, Term: 2, Problems: []*raftpb.Problem{{Kind: raftpb.Problem_NO_LEADER}},
	}
	for name, c := range map[string]struct {
		replies []*raftpb.Status // in this order
		want    int              // queries at the leader
	}{
		"the unfit member answers first":  {[]*raftpb.Status{unfit, fitLeader}, 1},
		"the leader answers first":        {[]*raftpb.Status{fitLeader, unfit}, 1},
		"the member is in an older term":  {[]*raftpb.Status{fitLeader, cutOff}, 1},
		"the member is fit":               {[]*raftpb.Status{fit, fitLeader}, 0},
		"the member's reply is under way": {[]*raftpb.Status{fitLeader}, 0},
		"the leader is no better":         {[]*raftpb.Status{unfit, unfitLeader}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t)
			members := []*farMember{
				newFarMember(f.System, "a:1", 1), newFarMember(f.System, "b:1", 2),
			}
			f.PIDs[1], f.PIDs[2] = members[0].pid, members[1].pid
			client := clientOf(f, Config{}, 1, 2)
			defer client.Close()
			ctx, cancel := context.WithCancel(t.Context())
			var reader sync.WaitGroup
			defer reader.Wait()
			defer cancel()
			reader.Go(func() { _, _ = client.Query(ctx, nil) })
			actortest.Await(t, "the read", func() bool {
				f.Settle()
				return members[0].queryCount() == 1 && client.worker.ticking.Load()
			})
			f.Pass(4) // the read is late
			for _, s := range c.replies {
				members[s.Id-1].answer(f.System, s)
				f.Pass(3)
			}
			if got := members[1].queryCount(); got != c.want {
				t.Errorf("the leader got %d queries, want %d", got, c.want)
			}
		})
	}
}

// A silent leader's connection lasts longer than the election of the next one.
func TestAClientLeavesASilentLeaderForTheNextOne(t *testing.T) {
	f := actortest.NewFixture(t)
	silent, next := newFarMember(f.System, "a:1", 1), newFarMember(f.System, "b:1", 2)
	f.PIDs[1], f.PIDs[2] = silent.pid, next.pid
	client := clientOf(f, Config{}, 1, 2)
	defer client.Close()
	client.commands.session = 1
	f.Proposes(t.Context(), client, "x")
	f.Settle()
	next.answer(f.System, &raftpb.Status{Group: "g", Id: 2, Term: 2, Leader: 1})
	f.Pass(6)
	leads := &raftpb.Status{Group: "g", Id: 2, Term: 3, Role: raftpb.Status_LEADER}
	if next.answer(f.System, leads) == 0 {
		t.Error("the client has not asked the other member for its status")
	}
	if f.Pass(3); next.commandCount() == 0 {
		t.Error("the next leader has not received the command")
	}
}
