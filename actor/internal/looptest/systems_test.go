package looptest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
	"example.com/raftactor/timer"
)

func TestSeveralGroupsInOneActorSystem(t *testing.T) {
	system, store, transport, source := actortest.QuietSystem(), memory.NewStore(),
		memory.NewTransport(), timer.NewReal()
	defer source.Stop()
	const groups = 3
	var pids []*actor.PID
	clients := make([]*client.Client, groups)
	for g := range groups {
		var members []*actor.PID
		for id := node.ID(1); id <= 3; id++ {
			pid, err := spawn.RaftActor(system.Root, config.Config{
				Group: fmt.Sprint("group-", g), ID: id,
				Members: []node.Member{{ID: 1}, {ID: 2}, {ID: 3}},
				Store:   store, Transport: transport, Timer: source, Logger: hclog.NewNullLogger(),
				TickInterval: 10 * time.Millisecond, HeartbeatInterval: 20 * time.Millisecond,
				ElectionTimeout: 200 * time.Millisecond,
			}, actortest.NewCounter)
			if err != nil {
				t.Fatal(err)
			}
			members = append(members, pid)
		}
		clients[g] = client.New(system, members...)
		defer clients[g].Close()
		pids = append(pids, members...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), actortest.HangTimeout)
	defer cancel()
	for g, client := range clients {
		for range 10 * (g + 1) {
			if _, err := client.Propose(ctx, nil); err != nil {
				t.Fatal(err)
			}
		}
	}
	for g, client := range clients {
		got, err := client.Query(ctx, nil)
		if err != nil || actortest.Number(got.Data) != uint64(10*(g+1)) {
			t.Errorf("group %d counts %v (%v), want %d", g, got, err, 10*(g+1))
		}
	}
	stopAll(t, system, pids)
}

func TestSeveralActorSystemsInOneProcess(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	systems := map[node.ID]*actor.ActorSystem{}
	for id := node.ID(1); id <= 3; id++ {
		f.System = actortest.QuietSystem()
		systems[id] = f.System
		f.Spawn(id, &actortest.Journal{})
	}
	on := func(id node.ID) *actortest.Fixture { f.System = systems[id]; return f }
	leader := node.ID(0)
	f.Until("a leader", func() bool {
		for id := range systems {
			if on(id).Status(id).Role == raftpb.Status_LEADER {
				leader = id
			}
		}
		return leader != 0
	})
	in := on(leader).Propose(leader, "a")
	f.Until("it is applied", func() bool { return len(in.All()) > 0 })
	f.Pass(3)
	f.Agree(1, 2, 3)
	follower := leader%3 + 1
	forwarded := on(follower).Propose(follower, "b")
	f.Settle()
	if got := actortest.Only[*raftpb.Proposed](f, forwarded); actortest.Number(got.Result) != 2 {
		t.Errorf("got %v through a follower", got)
	}
}

func TestSpawnTwiceIsAnError(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	_, err := spawn.RaftActor(f.System.Root, f.Config(leader), actortest.NewJournal)
	if !errors.Is(err, node.ErrInUse) {
		t.Errorf("got %v, want ErrInUse", err)
	}
	// With another store it is the name that is taken, and the other store is given back.
	c := f.Config(leader)
	c.Store = actortest.NewStore(99)
	if _, err := spawn.RaftActor(f.System.Root, c, actortest.NewJournal); !errors.Is(err,
		actor.ErrNameExists) || !errors.Is(err, node.ErrInUse) {
		t.Errorf("got %v, want ErrNameExists and ErrInUse", err)
	}
	if c.Store.(*actortest.Store).Storage.Open {
		t.Error("the store is still open")
	}
	f.Apply(leader, "the first goes on")
}

// A machine that had applied the log before would apply it twice.
func TestEachStartMakesANewMachine(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	var made []*actortest.Journal
	newMachine := func() machine.Machine {
		made = append(made, &actortest.Journal{})
		return made[len(made)-1]
	}
	start := func() {
		t.Helper()
		var err error
		if f.PIDs[1], err = spawn.RaftActor(f.System.Root, f.Config(1), newMachine); err != nil {
			t.Fatal(err)
		}
		f.Elect()
		f.Machines[1] = made[len(made)-1]
	}
	start()
	f.Apply(1, "a")
	f.Stop(1)
	start()
	f.Apply(1, "b")
	f.Stop(1)
	if len(made) != 2 {
		t.Errorf("%d machines were made, want 2", len(made))
	}
	for i, machine := range made {
		if got := len(machine.All()); got != i+1 {
			t.Errorf("machine %d has applied %d commands, want %d", i, got, i+1)
		}
	}
}

func TestAMemberWithoutAMachineFails(t *testing.T) {
	for name, newMachine := range map[string]func() machine.Machine{
		"returned nil": func() machine.Machine { return nil },
		"out of order": func() machine.Machine { panic("out of order") },
	} {
		f := actortest.NewFixture(t, 1)
		if _, err := spawn.RaftActor(f.System.Root, f.Config(1), newMachine); err != nil {
			t.Fatal(err)
		}
		f.Settle()
		f.Failure(1, name)
		f.ExpectGone(1)
	}
}

func TestATransportThatCannotBeJoinedFailsTheMember(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.Transport = brokenTransport{} }
	pid, err := spawn.RaftActor(f.System.Root, f.Config(1), actortest.NewJournal)
	if err != nil {
		t.Fatal(err)
	}
	f.PIDs[1] = pid
	in := f.Propose(1, "x")
	f.Settle()
	f.Failure(1, actortest.ErrTest.Error())
	if len(in.All()) != 1 {
		t.Errorf("got %v, want one answer", in.All())
	}
	if f.Store(1).Storage.Open {
		t.Error("the store is still open")
	}
}

type brokenTransport struct{}

func (brokenTransport) Register(string, node.ID, node.Receiver) (node.Link, error) {
	return nil, actortest.ErrTest
}

func TestTheMemoryTransport(t *testing.T) {
	transport := memory.NewTransport()
	join := func(group string, id node.ID) (*countingInbox, node.Link) {
		inbox := new(countingInbox)
		link, err := transport.Register(group, id, inbox)
		if err != nil {
			t.Fatal(err)
		}
		return inbox, link
	}
	in, a := join("g", 1)
	if _, err := transport.Register("g", 1, in); err == nil {
		t.Error("a member has joined twice")
	}
	otherIn, other := join("other", 1)
	a.Send(1, "", &node.PeerEnvelope{})
	other.Send(2, "", &node.PeerEnvelope{}) // who is not there
	if in.delivered != 1 || len(in.unreachable) != 0 || otherIn.delivered != 0 {
		t.Errorf("got %+v and %+v", in, otherIn)
	}
	if !slices.Equal(otherIn.unreachable, []node.ID{2}) {
		t.Errorf("unreachable are %v, want 2", otherIn.unreachable)
	}
	a.Leave()
	a.Leave()
	a.Send(1, "", &node.PeerEnvelope{})
	a.Send(2, "", &node.PeerEnvelope{})
	if in.delivered != 1 || len(in.unreachable) != 0 {
		t.Error("something arrived after Leave")
	}
	join("g", 1)
}

type countingInbox struct {
	delivered   int
	unreachable []node.ID
}

func (i *countingInbox) NewForward([]byte, func([]byte)) (node.ForwardedRequest, error) {
	return nil, nil
}

func (i *countingInbox) Deliver(*node.PeerEnvelope) { i.delivered++ }
func (i *countingInbox) Unreachable(id node.ID)     { i.unreachable = append(i.unreachable, id) }
func (*countingInbox) TooLarge(node.Message)        {}

func TestTheMemoryStore(t *testing.T) {
	store := memory.NewStore()
	a, err := store.Open("g", 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := store.Open("g", 1); !errors.Is(err, node.ErrInUse) {
		t.Errorf("got %v, want ErrInUse", err)
	}
	b, err := store.Open("g", 2)
	if err != nil {
		t.Fatal(err)
	}
	if a.Log().Incarnation() == b.Log().Incarnation() || a.Log().Incarnation() == 0 {
		t.Error("two members have one life")
	}
	if err := errors.Join(a.Close(), b.Close()); err != nil {
		t.Fatal(err)
	}
	again, err := store.Open("g", 1)
	if err != nil || again.Log().Incarnation() != a.Log().Incarnation() {
		t.Errorf("got %v, want the same life again", err)
	}
	if _, err := again.OpenSnapshot(node.SnapshotMeta{Index: 3}); err == nil {
		t.Error("a snapshot was opened that is not there")
	}
	if _, err := again.ReadEntries(1, 2, 3); err == nil {
		t.Error("there is nothing to read that is not in memory")
	}
}

func stopAll(t *testing.T, system *actor.ActorSystem, pids []*actor.PID) {
	t.Helper()
	for _, pid := range pids {
		if err := system.Root.StopFuture(pid).Wait(); err != nil {
			t.Errorf("stopping %v: %v", pid, err)
		}
	}
}

// owner is an actor with a member.
type owner struct {
	spawn func(actor.SpawnerContext) (*actor.PID, error)
	pids  chan *actor.PID
}

func (o *owner) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*actor.Started); ok {
		pid, err := o.spawn(ctx)
		if err != nil {
			panic(err)
		}
		o.pids <- pid
	}
}

// A member that is a child of an actor works as others do, and stops with it.
func TestAnActorOwnsAMember(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	o := &owner{pids: make(chan *actor.PID, 1), spawn: func(ctx actor.SpawnerContext) (*actor.PID, error) {
		return spawn.RaftActor(ctx, f.Config(1), actortest.NewJournal)
	}}
	parent := f.System.Root.Spawn(core.ChildProps(f.Config(1), func() actor.Actor { return o }))
	f.Settle()
	f.PIDs[1] = <-o.pids
	if f.PIDs[1].Id != actorname.MemberName("g", 1) {
		t.Errorf("the member is %v, want %v", f.PIDs[1], actorname.MemberName("g", 1))
	}
	f.Machines[1] = &actortest.Journal{}
	f.Elect()
	f.Apply(1, "a")
	f.System.Root.Stop(parent)
	f.Settle()
	f.ExpectGone(1)
}
