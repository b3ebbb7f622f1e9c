package client

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/harness/bubbletest"
	"example.com/raftactor/internal/platform/async"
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
	m := &farMember{pid: actor.NewPID(address, process.MemberName("g", id))}
	process := async.Callback(func(message any, sender *actor.PID) {
		m.mu.Lock()
		defer m.mu.Unlock()
		switch message.(type) {
		case *raftpb.GetStatus:
			m.askers = append(m.askers, sender)
		case *raftpb.Query:
			m.queries++
		case *raftpb.OpenSession:
			async.Post(system, sender, &raftpb.SessionOpened{Session: 1})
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
		async.Post(system, asker, reply)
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

// withFarMember runs a test in fake time, with a client of one member.
func withFarMember(t *testing.T, test func(*testing.T, *Client, *farMember)) {
	bubbletest.Run(t, func(t *testing.T) {
		system := actortest.QuietSystem()
		defer system.Shutdown()
		member := newFarMember(system, "a:1", 1)
		c := New(system, member.pid)
		defer c.Close()
		test(t, c, member)
	})
}

// checkWith returns the report of a check, which the member answers if it is asked.
func checkWith(t *testing.T, c *Client, m *farMember, reply any) (r memberReport, requests int) {
	var checker sync.WaitGroup
	checker.Go(func() { r = c.table.check(t.Context(), m.pid) })
	time.Sleep(time.Millisecond)
	requests = m.answer(c.system, reply)
	checker.Wait()
	return r, requests
}

func TestStreamsShareAFreshReport(t *testing.T) {
	withFarMember(t, func(t *testing.T, c *Client, m *farMember) {
		fit := memberReport{grade: gradeFit, firstIndex: 7}
		for _, step := range []struct {
			pause    time.Duration
			reply    any
			want     memberReport
			requests int
		}{
			{0, &raftpb.Status{FirstIndex: 7}, fit, 1},
			{0, &raftpb.Status{FirstIndex: 8}, fit, 0},
			{reportFreshness, &raftpb.Rejected{Code: raftpb.Code_STOPPED}, memberReport{}, 1},
			{reportFreshness, &raftpb.Status{FirstIndex: 7}, fit, 1},
		} {
			time.Sleep(step.pause)
			got, requests := checkWith(t, c, m, step.reply)
			if got != step.want || requests != step.requests {
				t.Errorf("%v: got %v after %d requests, want %v after %d", step.reply, got,
					requests, step.want, step.requests)
			}
		}
		time.Sleep(reportFreshness)
		if got := c.table.check(t.Context(), m.pid); got != (memberReport{}) {
			t.Errorf("without a reply: got %v, want no report", got)
		}
	})
}

func TestTheCheckOfAStreamLetsTheWorkerSleep(t *testing.T) {
	withFarMember(t, func(t *testing.T, c *Client, m *farMember) {
		status := &raftpb.Status{Group: "g", Id: 1, GroupId: 5}
		checkWith(t, c, m, status)
		time.Sleep(time.Second)
		if c.groupID.Load() != 0 || c.worker.ticking.Load() {
			t.Error("the worker has got the status of a stream, or ticks")
		}
		c.table.poll(m.pid)
		m.answer(c.system, status)
		time.Sleep(time.Second)
		if got := c.groupID.Load(); got != 5 {
			t.Errorf("after the worker's own request: got the group %d, want 5", got)
		}
	})
}

func TestAFormerMemberKeepsItsRowOnlyWhileItIsAsked(t *testing.T) {
	withFarMember(t, func(t *testing.T, c *Client, given *farMember) {
		used, unused := newFarMember(c.system, "b:1", 2), newFarMember(c.system, "c:1", 3)
		c.table.poll(given.pid)
		c.table.poll(unused.pid)
		time.Sleep(2 * rowLife)
		c.table.poll(used.pid)
		c.table.setMembers(c.members)
		var got []string
		for _, r := range c.table.rows {
			got = append(got, r.member.Address)
		}
		if want := []string{"a:1", "b:1"}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
