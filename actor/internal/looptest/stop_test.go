package looptest_test

import (
	"context"
	"io"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// pendingOnALeader is one request of each kind, none of which the leader can answer now, and a subscription.
type pendingOnALeader struct {
	propose, change, query, local, snapshot, transfer *actortest.Inbox
	subscription                                      *actortest.Inbox
}

func askAll(f *actortest.Fixture, leader node.ID) pendingOnALeader {
	f.Helper()
	others := f.Others(leader)
	f.Apply(leader, "before")
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true // a busy machine
	f.Network.CutWay(leader, others[0])
	p := pendingOnALeader{
		subscription: f.Ask(leader, &raftpb.Subscribe{FromIndex: 1}),
		snapshot:     f.Ask(leader, &raftpb.TakeSnapshot{}),
		local:        f.Ask(leader, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL}),
	}
	f.Settle()
	f.Network.Isolate(leader, others...)
	p.query = f.Ask(leader, &raftpb.Query{})
	p.propose = f.Propose(leader, "x")
	f.Settle()
	p.change = f.Ask(leader, actortest.AddLearner(7, ""))
	f.Settle()
	p.transfer = f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(others[0])})
	f.Settle()
	for _, in := range []*actortest.Inbox{
		p.propose, p.change, p.query, p.local, p.snapshot, p.transfer,
	} {
		f.NoReply(in)
	}
	return p
}

// expectStopped wants all to have been told, once.
func (p pendingOnALeader) expectStopped(f *actortest.Fixture) {
	f.Helper()
	f.Rejected(p.propose, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	f.Rejected(p.change, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	f.Rejected(p.query, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(p.local, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(p.snapshot, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	f.Rejected(p.transfer, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
}

func TestStopAnswersAllThatIsPending(t *testing.T) {
	for name, stop := range map[string]func(*actortest.Fixture, *actor.PID){
		"Stop":   func(f *actortest.Fixture, pid *actor.PID) { f.System.Root.Stop(pid) },
		"Poison": func(f *actortest.Fixture, pid *actor.PID) { f.System.Root.Poison(pid) },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			p := askAll(f, leader)
			stop(f, f.PIDs[leader])
			f.Settle()
			p.expectStopped(f) // though the machine is still busy
			clear(f.Held)
			f.Settle()
			f.ExpectGone(leader)
			p.expectStopped(f)
		})
	}
}

func TestStopEndsSubscriptions(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	in := f.Ask(leader, &raftpb.Subscribe{FromIndex: 1})
	last := f.Apply(leader, "a")
	f.Stop(leader)
	got := in.All()
	ended, ok := got[len(got)-1].(*raftpb.SubscriptionEnded)
	if !ok || ended.Reason != raftpb.SubscriptionEnded_STOPPED ||
		ended.ResumeIndex != last.Index+1 {
		t.Errorf("got %v last, want STOPPED and to resume at %d", got[len(got)-1], last.Index+1)
	}
}

func TestPoisonComesAfterWhatWasAskedBefore(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	before := f.Propose(1, "before")
	f.System.Root.Poison(f.PIDs[1])
	after := f.Propose(1, "after")
	f.Settle()
	f.ExpectGone(1)
	got := before.All()
	if len(got) != 1 {
		t.Fatalf("got %v, want one reply", got)
	}
	if r, ok := got[0].(*raftpb.Rejected); ok && r.Outcome != raftpb.Outcome_UNKNOWN {
		t.Errorf("got %v for what stands in the log", r)
	}
	if got := after.All(); len(got) != 1 {
		t.Errorf("got %v for the request after the PoisonPill, want one reply", got)
	}
}

func TestRequestsAfterTheStopAreDeadLetters(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Stop(leader)
	for _, request := range []any{
		&raftpb.Propose{}, &raftpb.Query{}, &raftpb.GetStatus{}, &raftpb.Subscribe{},
	} {
		in := f.Ask(leader, request)
		f.Settle()
		actortest.Only[*actor.DeadLetterResponse](f, in)
	}
}

// A machine may be busy for long when its member stops. The member's children end only after that.
func TestRequestsWhileStoppingAreAnswered(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	f.System.Root.Stop(f.PIDs[leader])
	f.Settle()
	propose, query := f.Propose(leader, "b"),
		f.Ask(leader, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	transfer, change := f.Ask(leader, &raftpb.TransferLeadership{Target: 1}),
		f.Ask(leader, actortest.AddLearner(7, ""))
	subscription, status := f.Ask(leader, &raftpb.Subscribe{}), f.Ask(leader, &raftpb.GetStatus{})
	f.Pass(200)
	f.Rejected(propose, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(query, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(change, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	if r := actortest.Only[*raftpb.Rejected](f, transfer); r.Code != raftpb.Code_STOPPED {
		t.Errorf("got %v", r)
	}
	if ended := actortest.Only[*raftpb.SubscriptionEnded](f,
		subscription); ended.Reason != raftpb.SubscriptionEnded_STOPPED {
		t.Errorf("got %v", ended)
	}
	if r := actortest.Only[*raftpb.Rejected](f, status); r.Code != raftpb.Code_STOPPED {
		t.Errorf("got %v", r)
	}
	clear(f.Held)
	f.Settle()
	f.ExpectGone(leader)
}

func TestAMemberComesBackOnItsStore(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b")
	f.Stop(leader)
	f.Until("a new leader", func() bool { return f.Leader() != 0 })
	f.Apply(f.Leader(), "c")
	f.Spawn(leader, &actortest.Journal{})
	f.Elect()
	f.Agree(1, 2, 3)
	if got := len(f.Machines[leader].All()); got != 3 {
		t.Errorf("%d commands applied, want 3", got)
	}
}

func TestStoppingWhileASnapshotIsBeingTaken(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a")
	in := f.Ask(1, &raftpb.TakeSnapshot{})
	f.Run()
	actortest.Only[*raftpb.SnapshotTaken](f, in)
	f.Apply(1, "b")

	// The view is captured and its writer has had no turn yet.
	in = f.Ask(1, &raftpb.TakeSnapshot{})
	for f.Machines[1].Views == 0 {
		f.Scheduler.Step(0)
	}
	f.System.Root.Stop(f.PIDs[1])
	f.Settle()
	f.ExpectGone(1)
	if len(in.All()) != 1 {
		t.Errorf("got %v, want one answer", in.All())
	}
	if f.Machines[1].Views != 0 {
		t.Error("a view was not released")
	}
	if f.Store(1).Writers != 0 {
		t.Error("a snapshot's writer was neither committed nor aborted")
	}
}

// endlessState is a machine whose snapshot has no end.
type endlessState struct {
	actortest.Journal
	begun chan struct{}
}

func (s *endlessState) Snapshot() (machine.View, error) { return endlessView{s.begun}, nil }

type endlessView struct{ begun chan struct{} }

func (v endlessView) WriteTo(w io.Writer) (int64, error) {
	close(v.begun)
	for total := int64(0); ; total++ {
		if _, err := w.Write([]byte{0}); err != nil {
			return total, err
		}
	}
}

func (endlessView) Release() {}

func TestStopDoesNotWaitForASnapshot(t *testing.T) {
	system := actortest.QuietSystem()
	defer system.Shutdown()
	state := &endlessState{begun: make(chan struct{})}
	pid, err := spawn.RaftActor(system.Root, config.Config{
		Group: "g", ID: 1, Members: []node.Member{{ID: 1}},
		Store: memory.NewStore(), Transport: memory.NewTransport(),
	}, func() machine.Machine { return state })
	if err != nil {
		t.Fatal(err)
	}
	client := client.New(system, pid)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), actortest.HangTimeout)
	defer cancel()
	if _, err := client.Propose(ctx, nil); err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = client.TakeSnapshot(ctx, pid) }()
	<-state.begun
	if err := system.Root.StopFuture(pid).Wait(); err != nil {
		t.Errorf("got %v, want that it stops", err)
	}
}

// A Subscribe that the applier has not come to is answered, too.
func TestASubscribeThatWaitsIsAnswered(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 2})
	f.Settle()
	f.NoReply(in)
	f.System.Root.Stop(f.PIDs[1])
	f.Settle()
	if end := actortest.Only[*raftpb.SubscriptionEnded](f,
		in); end.Reason != raftpb.SubscriptionEnded_STOPPED || end.ResumeIndex != 2 {
		t.Errorf("got %v, want STOPPED, to be resumed at 2", end)
	}
	f.Held = map[string]bool{}
	f.Settle()
}
