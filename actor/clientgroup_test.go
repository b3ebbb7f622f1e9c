package raft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
)

// commandsOf are the commands that a member has applied.
func (f *fixture) commandsOf(id ID) (commands []string) {
	for _, c := range f.machines[id].all() {
		commands = append(commands, string(c.Data))
	}
	return commands
}

func TestProposalsOfOneClientAreAppliedInOrder(t *testing.T) {
	f, leader := newGroup(t)
	client := f.client(ClientConfig{}, leader)
	defer client.Close()
	var all []*promise
	var want []string
	for i := range 1000 {
		all = append(all, f.proposes(context.Background(), client, fmt.Sprint(i)))
		want = append(want, fmt.Sprint(i))
	}
	f.end(all[999])
	for i, a := range all {
		if a.ended != 1 || a.err != nil || number(a.result.Data) != uint64(i+1) {
			t.Fatalf("proposal %d ended %d times: %+v, %v", i, a.ended, a.result, a.err)
		}
	}
	if got := f.commandsOf(leader); !slices.Equal(got, want) {
		t.Errorf("applied %v", got)
	}
}

// A client that knows only a follower finds the leader, and sends it the next requests.
func TestAClientThatKnowsAFollowerFindsTheLeader(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	client := f.client(ClientConfig{}, follower)
	defer client.Close()
	if got := f.end(f.proposes(context.Background(), client, "x")); got.err != nil {
		t.Fatal(got.err)
	}
	if got := client.route.Load().pid; got.Id != Name("g", leader) {
		t.Errorf("it asks %v, want the leader, %d", got, leader)
	}
	f.stop(leader)
	if got := f.end(f.proposes(context.Background(), client, "y")); got.err != nil {
		t.Fatal(got.err)
	}
}

// The former leader forwards requests, so no rejection shows that it has stepped down.
func TestAClientFollowsATransferAtOnce(t *testing.T) {
	f, leader := newGroup(t)
	client := f.client(ClientConfig{}, leader)
	defer client.Close()
	f.end(f.proposes(context.Background(), client, "x"))
	next := f.others(leader)[0]
	done[*LeadershipTransferred](f, leader, &TransferLeadership{Target: uint64(next)})
	f.proposes(context.Background(), client, "y")
	f.settle()
	if got := client.route.Load().pid; got.Id != Name("g", next) {
		t.Errorf("requests go to %v, want %d", got, next)
	}
}

func TestARequestSkipsMembersThatDoNotExist(t *testing.T) {
	f := newFixture(t)
	f.newStub(3, nil)
	f.newStub(4, nil)
	for _, gone := range []ID{1, 2} {
		f.pids[gone] = actor.NewPID(f.system.Address(), Name("g", gone))
	}
	client := f.client(ClientConfig{NoSession: true}, 1, 2, 3, 4)
	defer client.Close()
	var all []*promise
	for i := range 3 {
		all = append(all, f.proposes(context.Background(), client, fmt.Sprint(i)))
	}
	for _, a := range all {
		if f.end(a); a.err != nil {
			t.Error(a.err)
		}
	}
}

// The member holds the request until there is a leader. Another member may not know yet that the leader is
// gone, or be that leader.
func TestAClientStaysWithAMemberThatLostTheLeader(t *testing.T) {
	f := newFixture(t)
	lost := &request.Reply{Rejected: reject.Unreachable()}
	first, second := f.newStub(1, script(lost, applied)), f.newStub(2, nil)
	client := f.client(ClientConfig{}, 1, 2)
	defer client.Close()
	a := f.proposes(context.Background(), client, "x")
	f.settle()
	if a.ended != 1 || len(first.proposals()) != 2 || len(second.requests) > 0 {
		t.Errorf("ended %d times after %d attempts", a.ended, len(first.proposals()))
	}
}

func TestAClientFollowsTheNewestLeaderThatAnswers(t *testing.T) {
	f := newFixture(t)
	for id := range ID(3) {
		f.newStub(id+1, nil)
	}
	f.pids[4] = actor.NewPID("elsewhere:1", Name("g", 4))
	client := f.client(ClientConfig{}, 1, 2, 3, 4)
	defer client.Close()
	client.proposals.next = 2 // it has proposed
	for _, c := range []struct {
		what   string
		status *Status
		want   ID
	}{
		{"a follower", &Status{Id: 2, Term: 1, Leader: 3}, 1},
		{"the leader", &Status{Id: 2, Term: 2, Role: Status_LEADER}, 2},
		{"an earlier leader", &Status{Id: 3, Term: 1, Role: Status_LEADER}, 2},
		{"a leader in another system, which the local member reaches", &Status{Id: 4, Term: 3, Role: Status_LEADER}, 2},
		{"an unknown member", &Status{Id: 5, Term: 4, Role: Status_LEADER}, 2},
		{"the next leader", &Status{Id: 3, Term: 4, Role: Status_LEADER}, 3},
	} {
		c.status.Group = "g"
		client.worker.onStatus(c.status)
		if got := client.route.Load().pid; got.Id != Name("g", c.want) {
			t.Errorf("after the status of %s: requests go to %v, want %d", c.what, got, c.want)
		}
	}
}

func TestProposalsAreAppliedOnceWhileLeadersChange(t *testing.T) {
	f, _ := newGroup(t)
	client := f.client(ClientConfig{InFlightMax: 64}, 1, 2, 3)
	defer client.Close()
	var all []*promise
	propose := func(n int) {
		for range n {
			a := &promise{}
			err := client.TryProposeAsync(context.Background(), fmt.Append(nil, len(all)), func(r Result, err error) {
				a.ended++
				a.result, a.err = r, err
			})
			if err == nil {
				all = append(all, a)
			}
			f.run()
		}
	}
	for round := range 12 {
		leader := f.elect()
		propose(20)
		switch round % 4 {
		case 0:
			f.network.isolate(leader, f.others(leader)...)
			propose(20)
			f.pass(100)
			f.network.heal()
		case 1:
			f.held[Name("g", leader)] = true // it hangs, with proposals in its mailbox
			propose(20)
			f.pass(60)
			delete(f.held, Name("g", leader))
		case 2:
			f.stop(leader)
			propose(20)
			f.pass(30)
			f.spawn(leader, &journal{})
		default:
			f.ask(leader, &TransferLeadership{Target: uint64(leader%3 + 1)})
			propose(20)
			f.pass(10)
		}
	}
	f.elect()
	var want []string
	for i, a := range all {
		if f.until("the end of all proposals", func() bool { return a.ended > 0 }); a.ended != 1 || a.err != nil {
			t.Fatalf("proposal %d ended %d times, with %v", i, a.ended, a.err)
		}
		want = append(want, fmt.Sprint(i))
	}
	f.pass(20)
	got := f.commandsOf(f.leader())
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%d commands were proposed, and %d applied", len(want), len(got))
	}
	f.agree(1, 2, 3)
}

// Goroutines propose, synchronously and not, while the leader is stopped and started again. Without
// a doubt each command is applied once.
func TestConcurrentProposalsAreAppliedOnce(t *testing.T) {
	const goroutines = 8
	g := newRealGroup(t, 3)
	g.leader()
	c := g.client(1, 2, 3)
	ctx := within(t, hangTimeout)
	enough := make(chan struct{})
	var all sync.WaitGroup
	var counts [goroutines]int
	for k := range goroutines {
		all.Go(func() {
			var under sync.WaitGroup
			defer under.Wait()
			for {
				select {
				case <-enough:
					return
				default:
				}
				counts[k]++
				if k%2 == 0 {
					if _, err := c.Propose(ctx, []byte("x")); err != nil {
						t.Errorf("got %v", err)
						return
					}
					continue
				}
				under.Add(1)
				if err := c.ProposeAsync(ctx, []byte("x"), func(_ Result, err error) {
					if err != nil {
						t.Errorf("got %v", err)
					}
					under.Done()
				}); err != nil {
					t.Errorf("got %v", err)
					return
				}
				if counts[k]%100 == 0 {
					under.Wait()
				}
			}
		})
	}
	for range 2 {
		leader := g.leader()
		g.pause(100 * time.Millisecond)
		g.stop(leader)
		g.pause(300 * time.Millisecond)
		g.spawn(leader)
	}
	g.leader()
	close(enough)
	all.Wait()
	want := 0
	for _, n := range counts {
		want += n
	}
	for id := ID(1); id <= 3; id++ {
		if got, err := g.client(id).Query(ctx, nil); err != nil || number(got.Data) != uint64(want) {
			t.Errorf("member %d counts %v (%v), want %d", id, got.Data, err, want)
		}
	}
}

func TestOutcomesWhenContextsEndDuringReplies(t *testing.T) {
	g := newRealGroup(t, 3)
	g.leader()
	c := g.client(1, 2, 3)
	var applied, inDoubt, not int
	for i := range 400 {
		ctx, cancel := context.WithCancel(context.Background())
		timer := time.AfterFunc(time.Duration(i%40)*5*time.Microsecond, cancel)
		switch _, err := c.Propose(ctx, nil); {
		case err == nil:
			applied++
		case errors.Is(err, ErrUnknown) && errors.Is(err, context.Canceled):
			inDoubt++
		case errors.Is(err, ErrNotApplied) && errors.Is(err, context.Canceled):
			not++
		default:
			t.Fatal(err)
		}
		timer.Stop()
		cancel()
	}
	got, err := c.Query(within(t, hangTimeout), nil)
	if n := int(number(got.Data)); err != nil || n < applied || n > applied+inDoubt {
		t.Errorf("%d applied, %d in doubt, %d not; counted are %d (%v)", applied, inDoubt, not, n, err)
	}
	await(t, "nothing in flight", c.worker.isIdle)
}

// Only the members that the client was given decide which group it uses.
func TestAClientIgnoresAnotherGroupAtADiscoveredAddress(t *testing.T) {
	f := newFixture(t)
	f.pids[1] = actor.NewPID("given:1", Name("g", 1))
	client := f.client(ClientConfig{}, 1)
	defer client.Close()
	for _, c := range []struct{ id, group, want uint64 }{{1, 5, 5}, {2, 7, 5}, {1, 0, 5}, {1, 9, 9}} {
		client.table.setMembers([]*actor.PID{f.pids[1], actor.NewPID("discovered:1", Name("g", 2))})
		client.worker.onStatus(&Status{Group: "g", Id: c.id, GroupId: c.group})
		if got := client.groupID.Load(); got != c.want {
			t.Errorf("after group %d of member %d: got %d, want %d", c.group, c.id, got, c.want)
		}
	}
}

// A silent leader's connection lasts longer than the election of the next one.
func TestAClientLeavesASilentLeaderForTheNextOne(t *testing.T) {
	f := newFixture(t)
	members := map[string]*inbox{"a:1": newInbox(f.system), "b:1": newInbox(f.system)}
	f.system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return members[pid.Address], members[pid.Address] != nil
	})
	f.pids[1], f.pids[2] = actor.NewPID("a:1", Name("g", 1)), actor.NewPID("b:1", Name("g", 2))
	client := f.client(ClientConfig{}, 1, 2)
	defer client.Close()
	client.proposals.setSession(1)
	f.proposes(t.Context(), client, "x")
	f.settle()
	next := members["b:1"]
	next.take()
	if f.pass(6); len(next.take()) == 0 {
		t.Error("the client has not asked the other member for its status")
	}
	client.worker.post(&Status{Group: "g", Id: 2, Term: 3, Role: Status_LEADER})
	f.pass(3)
	if !slices.ContainsFunc(next.take(), func(m any) bool { _, ok := m.(*Propose); return ok }) {
		t.Error("the next leader has not received the command")
	}
}
