package client

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func clientOfGroup(g *actortest.RealGroup, ids ...node.ID) *Client {
	var pids []*actor.PID
	for _, id := range ids {
		pids = append(pids, g.PIDs[id])
	}
	c := New(g.System, pids...)
	g.Cleanup(c.Close)
	return c
}

func TestClientFindsTheLeader(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	ctx := actortest.Within(t, actortest.HangTimeout)
	for id := node.ID(1); id <= 3; id++ {
		c := clientOfGroup(g, id) // which knows one member only, most often not the leader
		result, err := c.Propose(ctx, []byte("x"))
		if err != nil || actortest.Number(result.Data) != uint64(id) || result.Index == 0 ||
			result.Term == 0 {
			t.Fatalf("got %+v, %v", result, err)
		}
		if got, err := c.Query(ctx, nil); err != nil || actortest.Number(got.Data) != uint64(id) {
			t.Errorf("got %v, %v", got, err)
		}
		if got, err := clientOfGroup(g, id).QueryLocal(ctx, nil, result.Index); err != nil ||
			actortest.Number(got.Data) != uint64(id) {
			t.Errorf("got %v, %v", got, err)
		}
	}
}

func TestClientWithMembersOfTwoGroupsIsRejected(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	members := []*actor.PID{
		f.PIDs[1], nil, actor.NewPID(f.System.Address(), actorname.MemberName("orders", 1)),
	}
	want := func(what string, err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), `groups "g" and "orders"`) {
			t.Errorf("%s: got %v, want an error that names both groups", what, err)
		}
	}
	ctx := actortest.Within(t, 10*time.Second)
	_, err := NewWithConfig(f.System, Config{Members: members})
	want("NewClientWithConfig", err)
	c := New(f.System, members...)
	defer c.Close()
	_, err = c.Propose(ctx, []byte("for g"))
	want("Propose", err)
	if !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v, want ErrNotApplied", err)
	}
	want("ProposeAsync", c.ProposeAsync(ctx, nil, func(machine.Result, error) {}))
	_, err = c.Query(ctx, nil)
	want("Query", err)
	want("Promote", c.Promote(ctx, 1))
	for _, err := range c.Applied(ctx, 1) {
		want("Applied", err)
	}
	f.Settle()
	if got := f.Machines[1].All(); len(got) > 0 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func TestClientChangesTheGroup(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	ctx := actortest.Within(t, actortest.HangTimeout)
	leader := g.Leader()
	c := clientOfGroup(g, 1, 2, 3)
	founders := g.Members
	g.Members = nil
	g.Stores[4] = memory.NewStore()
	g.Spawn(4)
	g.Members = founders
	if err := c.AddMember(ctx, 4, ""); err != nil {
		t.Fatal(err)
	}
	for { // it is refused until it has caught up
		err := c.Promote(ctx, 4)
		if err == nil {
			break
		}
		var rejected *raftpb.RejectedError
		if !errors.As(err, &rejected) || rejected.Code != raftpb.Code_FAILED_PRECONDITION ||
			!errors.Is(err, raftpb.ErrNotApplied) {
			t.Fatal(err)
		}
		g.Pause(5 * time.Millisecond)
	}
	if err := c.Demote(ctx, leader); err != nil {
		t.Fatal(err)
	}
	if err := c.RemoveMember(ctx, leader); err != nil {
		t.Fatal(err)
	}
	if err := c.TransferLeadership(ctx, 4); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Propose(ctx, nil); err != nil {
		t.Fatal(err)
	}
	index, err := clientOfGroup(g, 4).TakeSnapshot(ctx, g.PIDs[4])
	if err != nil || index == 0 {
		t.Errorf("got %d, %v", index, err)
	}
	s, err := c.Status(ctx, g.PIDs[4])
	if err != nil || s.Role != raftpb.Status_LEADER || len(s.Members) != 3 {
		t.Errorf("got %v, %v", s, err)
	}
}

func TestClientGivesUpWithItsContext(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	c := clientOfGroup(g, 1, 2, 3)
	g.Stop(1)
	g.Stop(2) // there is no quorum
	for name, ask := range map[string]func(context.Context) error{
		"Query":     func(ctx context.Context) error { _, err := c.Query(ctx, nil); return err },
		"Propose":   func(ctx context.Context) error { _, err := c.Propose(ctx, nil); return err },
		"AddMember": func(ctx context.Context) error { return c.AddMember(ctx, 9, "") },
		"QueryLocal": func(ctx context.Context) error {
			_, err := c.QueryLocal(ctx, nil, 1000)
			return err
		},
		"the stopped": func(ctx context.Context) error {
			_, err := stoppedClient(g).Propose(ctx, nil)
			return err
		},
	} {
		err := ask(actortest.Within(t, 300*time.Millisecond))
		if err == nil ||
			(!errors.Is(err, raftpb.ErrNotApplied) && !errors.Is(err, raftpb.ErrUnknown)) {
			t.Errorf("%s: got %v, want an outcome", name, err)
		}
		if name == "Query" && !errors.Is(err, raftpb.ErrNotApplied) {
			t.Errorf("%s: got %v, a query has no effect", name, err)
		}
	}
	over, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := c.Propose(over, nil); !errors.Is(err, context.Canceled) ||
		!errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v, want context.Canceled and ErrNotApplied", err)
	}
}

// stoppedClient knows of actors that are not there only.
func stoppedClient(g *actortest.RealGroup) *Client {
	c := New(g.System, actor.NewPID(g.System.Address(), actorname.MemberName("g", 77)))
	g.Cleanup(c.Close)
	return c
}

// The member's timeout is shorter than the caller's.
func TestClientRetriesAfterTheMembersTimeout(t *testing.T) {
	f := actortest.NewRealGroup(t, 1)
	f.Leader()
	c := clientOfGroup(f, 1)
	f.Stop(1)
	f.Configure = func(cfg *config.Config) { cfg.RequestTimeout = 30 * time.Millisecond }
	f.Spawn(1)
	propose := func() node.Index { // on a busy machine, the timeout also ends attempts of these
		result, err := c.Propose(actortest.Within(t, actortest.HangTimeout), []byte("a"))
		if err != nil {
			t.Fatal(err)
		}
		return result.Index
	}
	answered := make(chan error, 1)
	at := propose()
	go func() {
		// no deadline of its own
		_, err := c.QueryLocal(context.Background(), nil, at+1)
		answered <- err
	}()
	f.Pause(200 * time.Millisecond)
	propose()
	if err := <-answered; err != nil {
		t.Errorf("got %v although the context is not done", err)
	}
}

func TestClientWithoutMembers(t *testing.T) {
	c := New(actortest.QuietSystem())
	defer c.Close()
	ctx := context.Background()
	if _, err := c.Propose(ctx, nil); err == nil {
		t.Error("proposed without members")
	}
	if _, err := c.TakeSnapshot(ctx, nil); err == nil {
		t.Error("took a snapshot without a member")
	}
}

func TestClientStatusOfAStoppedMember(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 1)
	pid := g.PIDs[1]
	c := clientOfGroup(g, 1)
	g.Stop(1)
	if s, err := c.Status(actortest.Within(t, actortest.HangTimeout), pid); err == nil ||
		errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, %v, want an error at once", s, err)
	}
}

func TestClientIsSafeForConcurrentUse(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	c := clientOfGroup(g, 1, 2, 3)
	ctx := actortest.Within(t, actortest.HangTimeout)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 50 {
				if _, err := c.Propose(ctx, nil); err != nil {
					t.Error(err)
				}
				if _, err := c.Query(ctx, nil); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if got, err := c.Query(ctx, nil); err != nil || actortest.Number(got.Data) != 400 {
		t.Errorf("got %v, %v, want 400", got, err)
	}
}

func TestRejectedErrorMatchesItsOutcome(t *testing.T) {
	for outcome, is := range map[raftpb.Outcome]error{
		raftpb.Outcome_NOT_APPLIED: raftpb.ErrNotApplied, raftpb.Outcome_UNKNOWN: raftpb.ErrUnknown,
	} {
		err := error((&raftpb.Rejected{
			Code: raftpb.Code_DEADLINE, Outcome: outcome, Leader: 3, Detail: "why",
		}).Err())
		var rejected *raftpb.RejectedError
		if !errors.Is(err, is) || !errors.As(err, &rejected) || rejected.Leader != 3 ||
			errors.Is(err, raftpb.ErrNotApplied) == errors.Is(err, raftpb.ErrUnknown) {
			t.Errorf("got %v", err)
		}
	}
}

// Every client of an actor system gets the event of a dead letter.
func TestStatusOfAStoppedMemberWithSeveralClients(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	clients := []*Client{New(f.System, f.PIDs[1]), New(f.System, f.PIDs[1])}
	f.Stop(1)
	ctx, cancel := context.WithTimeout(context.Background(), actortest.HangTimeout)
	defer cancel()
	for _, c := range clients {
		if _, err := c.Status(ctx, f.PIDs[1]); err == nil ||
			errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want that the actor has stopped", err)
		}
		c.Close()
	}
}

// A canceled request does not use the member's limits until its deadline.
func TestACanceledRequestIsNotPending(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.PendingMax = 4 }
	f.SpawnFounders()
	leader := f.Elect()
	client := newClient(f.System, Config{Members: []*actor.PID{f.PIDs[leader]}, NoSession: true})
	defer client.Close()
	f.Store(leader).Slow = true // nothing is committed
	for range 4 {
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		ended := make(chan error, 1)
		go func() { _, err := client.Propose(ctx, nil); ended <- err }()
		for last := f.Status(leader).LastIndex; f.Status(leader).LastIndex == last; f.Settle() {
			runtime.Gosched()
		}
		cancel()
		if err := <-ended; !errors.Is(err, raftpb.ErrUnknown) {
			t.Fatalf("got %v, want %v", err, raftpb.ErrUnknown)
		}
	}
	f.Pass(2)
	in := f.Propose(leader, "x")
	f.Settle()
	f.NoReply(in)
}
