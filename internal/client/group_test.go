package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestProposalsOfOneClientAreAppliedInOrder(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	client := clientOf(f, Config{}, leader)
	defer client.Close()
	var all []*actortest.Promise
	var want []string
	for i := range 1000 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
		want = append(want, fmt.Sprint(i))
	}
	f.End(all[999])
	for i, a := range all {
		if a.Ended != 1 || a.Err != nil || actortest.Number(a.Result.Data) != uint64(i+1) {
			t.Fatalf("proposal %d ended %d times: %+v, %v", i, a.Ended, a.Result, a.Err)
		}
	}
	if got := f.CommandsOf(leader); !slices.Equal(got, want) {
		t.Errorf("applied %v", got)
	}
}

// A client that knows only a follower finds the leader, and sends it the next requests.
func TestAClientThatKnowsAFollowerFindsTheLeader(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	client := clientOf(f, Config{}, follower)
	defer client.Close()
	if got := f.End(f.Proposes(context.Background(), client, "x")); got.Err != nil {
		t.Fatal(got.Err)
	}
	if got := client.router.Route().PID; got.Id != actorname.MemberName("g", leader) {
		t.Errorf("it asks %v, want the leader, %d", got, leader)
	}
	f.Stop(leader)
	if got := f.End(f.Proposes(context.Background(), client, "y")); got.Err != nil {
		t.Fatal(got.Err)
	}
}

// The former leader forwards requests, so no rejection shows that it has stepped down.
func TestAClientFollowsATransferAtOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	client := clientOf(f, Config{}, leader)
	defer client.Close()
	f.End(f.Proposes(context.Background(), client, "x"))
	next := f.Others(leader)[0]
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(next)})
	f.Proposes(context.Background(), client, "y")
	f.Settle()
	if got := client.router.Route().PID; got.Id != actorname.MemberName("g", next) {
		t.Errorf("requests go to %v, want %d", got, next)
	}
}

func TestARequestSkipsMembersThatDoNotExist(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(3, nil)
	f.NewStub(4, nil)
	for _, gone := range []node.ID{1, 2} {
		f.PIDs[gone] = actor.NewPID(f.System.Address(), actorname.MemberName("g", gone))
	}
	client := clientOf(f, Config{NoSession: true}, 1, 2, 3, 4)
	defer client.Close()
	var all []*actortest.Promise
	for i := range 3 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
	}
	for _, a := range all {
		if f.End(a); a.Err != nil {
			t.Error(a.Err)
		}
	}
}

// The member holds the request until there is a leader. Another member may not know yet that the
// leader is gone, or be that leader.
func TestAClientStaysWithAMemberThatLostTheLeader(t *testing.T) {
	f := actortest.NewFixture(t)
	lost := &request.Reply{Rejected: reject.Unreachable()}
	first, second := f.NewStub(1, script(lost, actortest.Applied)), f.NewStub(2, nil)
	client := clientOf(f, Config{}, 1, 2)
	defer client.Close()
	a := f.Proposes(context.Background(), client, "x")
	f.Settle()
	if a.Ended != 1 || len(first.Proposals()) != 2 || len(second.Requests) > 0 {
		t.Errorf("ended %d times after %d attempts", a.Ended, len(first.Proposals()))
	}
}

func TestProposalsAreAppliedOnceWhileLeadersChange(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	client := clientOf(f, Config{InFlightMax: 64}, 1, 2, 3)
	defer client.Close()
	var all []*actortest.Promise
	propose := func(n int) {
		for range n {
			a := &actortest.Promise{}
			err := client.TryProposeAsync(context.Background(), fmt.Append(nil, len(all)),
				func(r machine.Result, err error) {
					a.Ended++
					a.Result, a.Err = r, err
				})
			if err == nil {
				all = append(all, a)
			}
			f.Run()
		}
	}
	for round := range 12 {
		leader := f.Elect()
		propose(20)
		switch round % 4 {
		case 0:
			f.Network.Isolate(leader, f.Others(leader)...)
			propose(20)
			f.Pass(100)
			f.Network.Heal()
		case 1:
			// it hangs, with proposals in its mailbox
			f.Held[actorname.MemberName("g", leader)] = true
			propose(20)
			f.Pass(60)
			delete(f.Held, actorname.MemberName("g", leader))
		case 2:
			f.Stop(leader)
			propose(20)
			f.Pass(30)
			f.Spawn(leader, &actortest.Journal{})
		default:
			f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(leader%3 + 1)})
			propose(20)
			f.Pass(10)
		}
	}
	f.Elect()
	var want []string
	for i, a := range all {
		if f.Until("the end of all proposals", func() bool {
			return a.Ended > 0
		}); a.Ended != 1 || a.Err != nil {
			t.Fatalf("proposal %d ended %d times, with %v", i, a.Ended, a.Err)
		}
		want = append(want, fmt.Sprint(i))
	}
	f.Pass(20)
	got := f.CommandsOf(f.Leader())
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%d commands were proposed, and %d applied", len(want), len(got))
	}
	f.Agree(1, 2, 3)
}

// Goroutines propose, synchronously and not, while the leader is stopped and started again. Without
// a doubt each command is applied once.
func TestConcurrentProposalsAreAppliedOnce(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const goroutines = 8
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	c := clientOfGroup(g, 1, 2, 3)
	ctx := actortest.Within(t, actortest.HangTimeout)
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
				if err := c.ProposeAsync(ctx, []byte("x"), func(_ machine.Result, err error) {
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
		leader := g.Leader()
		g.Pause(100 * time.Millisecond)
		g.Stop(leader)
		g.Pause(300 * time.Millisecond)
		g.Spawn(leader)
	}
	g.Leader()
	close(enough)
	all.Wait()
	want := 0
	for _, n := range counts {
		want += n
	}
	for id := node.ID(1); id <= 3; id++ {
		if got, err := clientOfGroup(g, id).Query(ctx, nil); err != nil ||
			actortest.Number(got.Data) != uint64(want) {
			t.Errorf("member %d counts %v (%v), want %d", id, got.Data, err, want)
		}
	}
}

func TestOutcomesWhenContextsEndDuringReplies(t *testing.T) {
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	c := clientOfGroup(g, 1, 2, 3)
	var applied, inDoubt, not int
	for i := range 400 {
		ctx, cancel := context.WithCancel(context.Background())
		timer := time.AfterFunc(time.Duration(i%40)*5*time.Microsecond, cancel)
		switch _, err := c.Propose(ctx, nil); {
		case err == nil:
			applied++
		case errors.Is(err, raftpb.ErrUnknown) && errors.Is(err, context.Canceled):
			inDoubt++
		case errors.Is(err, raftpb.ErrNotApplied) && errors.Is(err, context.Canceled):
			not++
		default:
			t.Fatal(err)
		}
		timer.Stop()
		cancel()
	}
	got, err := c.Query(actortest.Within(t, actortest.HangTimeout), nil)
	if n := int(actortest.Number(got.Data)); err != nil || n < applied || n > applied+inDoubt {
		t.Errorf("%d applied, %d in doubt, %d not; counted are %d (%v)", applied, inDoubt, not, n, err)
	}
	actortest.Await(t, "nothing in flight", c.worker.isIdle)
}
