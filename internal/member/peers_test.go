package member

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/platform/async"
)

// An upgrade is a process with the members 1 of groups in the processes "1", "2" and "3". All
// three only answer statuses, and record transfers.
type upgrade struct {
	system  *actor.ActorSystem
	process *process

	mu sync.Mutex
	// Guarded by mu.

	old     string // the process of 0.2
	stalled string // the process whose machines hang
	behind  string // the process whose machines have applied less than the others
	leader  uint64
	targets []uint64
	logged  string
}

func (u *upgrade) Write(record []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.logged += string(record)
	return len(record), nil
}

func (u *upgrade) hasLogged(text string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return strings.Contains(u.logged, text)
}

func newUpgrade(t *testing.T, old string, leader uint64) *upgrade {
	u := &upgrade{old: old, leader: leader}
	logger := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.NewTextHandler(u, nil)) }
	u.system = actor.NewActorSystem(actor.WithLoggerFactory(logger))
	u.system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return async.Callback(func(request any, sender *actor.PID) {
			u.system.Root.Send(sender, u.answer(pid.Address, request))
		}), true
	})
	u.process = processes.Of(u.system)
	for k := range 12 {
		m := newMember(u.system, nil, Config{Name: fmt.Sprint("shard", k)})
		m.id, m.pid = 1, actor.NewPID("1", raft.Name(m.Name(), 1))
		m.entry = registry.Member{Group: m.Name(), ID: m.id, Owner: m}
		m.Enter(m.pid)
		m.placement.Store(placementOf(situation{own: u.answer("1", nil).(*raft.Status)}))
		m.status.Store(new(func() *raft.Status { return u.answer("1", nil).(*raft.Status) }))
		u.process.open(m)
		t.Cleanup(m.Disconnect)
	}
	return u
}

func (u *upgrade) answer(address string, request any) proto.Message {
	u.mu.Lock()
	defer u.mu.Unlock()
	if transfer, ok := request.(*raft.TransferLeadership); ok {
		u.targets = append(u.targets, transfer.Target)
		return &raft.LeadershipTransferred{}
	}
	s := &raft.Status{Term: 1, Leader: u.leader}
	for id := uint64(1); id <= 3; id++ {
		m := &raft.MemberInfo{Id: id, Address: fmt.Sprint(id), Voter: true}
		s.Members = append(s.Members, m)
		if m.Address == address {
			s.Id = id
		}
	}
	if s.Id == u.leader {
		s.Role = raft.Status_LEADER
	}
	if address == u.stalled {
		s.Problems = []*raft.Problem{{Kind: raft.Problem_MACHINE_STALLED}}
	}
	if address != u.behind {
		s.AppliedIndex = 1
	}
	if address != u.old {
		s.RequiredVersion = new(uint32)
	}
	return s
}

func TestBalancingWaitsForTheLastUpgrade(t *testing.T) {
	for name, old := range map[string]string{"the leader": "2", "a follower": "3"} {
		u := newUpgrade(t, old, 2)
		if tried, _, isDeferred := u.process.balancer.transfer(); tried != 0 || !isDeferred {
			t.Errorf("%s is old: got %d transfers, deferred: %t", name, tried, isDeferred)
		}
		u.mu.Lock()
		u.old = ""
		u.mu.Unlock()
		if tried, failed, _ := u.process.balancer.transfer(); tried != 2 || failed != 0 {
			t.Errorf("%s is new: got %d transfers, %d failed, want 2, 0", name, tried, failed)
		}
	}
}

func TestBalancingWaitsForAProcessThatAnswersTooLate(t *testing.T) {
	for failure, want := range map[error]bool{
		context.DeadlineExceeded: true, // it runs, and may be old
		raft.ErrUnreachable:      false,
	} {
		var p peers
		p.answers.Store("2", func() (*raft.Status, error) { return nil, failure })
		m := newUpgrade(t, "", 1).process.running()[0]
		if got := p.mayHaveRelease02(m, []raft.Member{{ID: 2, Address: "2"}}); got != want {
			t.Errorf("%v: got %t, want %t", failure, got, want)
		}
	}
}

// No status of these processes has a priority, as in 0.3.
func TestAHigherPriorityAsksAnOlderLeader(t *testing.T) {
	for old, want := range map[string]int{"": 12, "3": 0} {
		u := newUpgrade(t, old, 2)
		for _, m := range u.process.running() {
			own := m.ownStatus()
			own.Priority = new(int32(1))
			m.placement.Store(placementOf(situation{own: own}))
		}
		if tried, _, _ := u.process.balancer.transfer(); tried != want {
			t.Errorf("with 0.2 in %q: got %d transfers, want %d", old, tried, want)
		}
	}
}

func TestADrainAvoidsAStalledMemberOfAnOlderRelease(t *testing.T) {
	u := newUpgrade(t, "", 1)
	u.mu.Lock()
	u.stalled = "2"
	u.mu.Unlock()
	failures := handOverAll(t.Context(), u.process.running(), onDrain)
	for end := time.Now().Add(time.Minute); !u.hasLogged("a stalled member of an older release"); {
		if time.Sleep(time.Millisecond); time.Now().After(end) {
			t.Fatal("got no warning of the member")
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(failures) > 0 || slices.Contains(u.targets, 2) {
		t.Errorf("got %v and the targets %v, want only 3", failures, u.targets)
	}
}

// Such a member reports a hanging machine only after seconds.
func TestADrainTriesAnOlderMemberLastIfItIsBehind(t *testing.T) {
	u := newUpgrade(t, "", 1)
	u.mu.Lock()
	u.behind = "2"
	u.mu.Unlock()
	for _, m := range u.process.running() {
		got, _ := m.successors(t.Context(), &peers{}, m.ownStatus(), onDrain)
		if want := []raft.ID{3, 2}; !slices.Equal(got, want) {
			t.Errorf("got the successors %v, want %v", got, want)
		}
	}
}

func TestALeaderHandsOverToTheOldRelease(t *testing.T) {
	u := newUpgrade(t, "3", 1)
	members := u.process.running()
	if failures := handOverAll(t.Context(), members, onDrain); len(failures) > 0 {
		t.Fatal(failures)
	}
	for _, m := range members {
		if err := m.StepDown(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if want := slices.Repeat([]uint64{3}, 2*len(members)); !slices.Equal(u.targets, want) {
		t.Errorf("got transfers to %v, want %v", u.targets, want)
	}
}
