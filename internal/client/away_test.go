package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// doing has something done by a goroutine, and lets time pass until it is.
func doing(f *actortest.Fixture, do func()) {
	f.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	for late := time.After(actortest.HangTimeout); ; {
		f.Settle()
		select {
		case <-done:
			return
		case <-late:
			f.Fatal("it does not come to its end")
		case <-time.After(time.Millisecond): // the goroutine has had time for its part
			f.Clock.Advance(clientTick)
		}
	}
}

// awayClient is a client in the fixture's own system, which it closes.
func awayClient(f *actortest.Fixture, ids ...node.ID) *Client {
	c := clientOf(f, Config{}, ids...)
	f.Cleanup(c.Close)
	return c
}

// countParcels counts the messages from now on, by address and kind.
func countParcels(f *actortest.Fixture) map[string]int {
	counts := map[string]int{}
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		counts[p.Target.Address+" "+string(p.Kind.Name())]++
		return 1
	}
	return counts
}

func TestAllRequestsFromAnotherSystem(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	spawnHome(f, 4)
	c := awayClient(f, 1, 2, 3)
	ctx := t.Context()
	others := f.Others(leader)
	var index node.Index
	for name, do := range map[string]func() error{
		"propose": func() error {
			r, err := c.Propose(ctx, []byte("a"))
			if err == nil && (actortest.Number(r.Data) == 0 || r.Index == 0 || r.Term == 0) {
				err = fmt.Errorf("got %v", r)
			}
			index = r.Index
			return err
		},
		"query": func() error {
			r, err := c.Query(ctx, []byte("how many"))
			if err == nil && r.Data == nil {
				err = fmt.Errorf("got %v", r)
			}
			return err
		},
		"query local": func() error {
			_, err := c.QueryLocal(ctx, []byte("how many"), 1)
			return err
		},
		"add": func() error { return c.AddMember(ctx, 4, actortest.HostOf(4)) },
		"remove": func() error {
			if err := c.RemoveMember(ctx, 9); !errors.Is(err, raftpb.ErrFailedPrecondition) ||
				!rafterr.IsNotAMember(err) {
				return fmt.Errorf("removing a member that is none: got %v, want ErrFailedPrecondition", err)
			}
			return nil
		},
		"snapshot": func() error {
			at, err := c.TakeSnapshot(ctx, f.PID(others[1]))
			if err == nil && at == 0 {
				err = errors.New("a snapshot of nothing")
			}
			return err
		},
		"ready": func() error {
			at, err := c.Ready(ctx, f.PID(others[1]))
			if err == nil && at == 0 {
				err = errors.New("ready at index 0")
			}
			return err
		},
		"ready on its own": func() error {
			_, err := Ready(ctx, f.System, f.PID(others[0]))
			return err
		},
		"status": func() error {
			s, err := c.Status(ctx, f.PID(others[0]))
			if err == nil && (s.Id != uint64(others[0]) ||
				s.Members[0].Address != actortest.HostOf(1) || s.Members[0].Incarnation == 0) {
				err = fmt.Errorf("got %v", s)
			}
			return err
		},
		"health": func() error { return actortest.Health(ctx, f.System, f.PID(others[0])) },
	} {
		doing(f, func() {
			if err := do(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	if index == 0 {
		t.Error("nothing was proposed")
	}
	doing(f, func() {
		if err := c.TransferLeadership(ctx, others[0]); err != nil {
			t.Errorf("transfer: %v", err)
		}
	})
	if s := f.Status(others[0]); s.Role != raftpb.Status_LEADER {
		t.Errorf("it does not lead: %v", s)
	}
}

// spawnHome spawns a member that waits to be added, in an actor system of its own.
func spawnHome(f *actortest.Fixture, id node.ID) {
	f.Helper()
	f.Homes[id] = f.Remoting.Join(actortest.HostOf(id))
	f.SpawnJoiner(id, &actortest.Journal{})
}

// Messages are lost and repeated, and leaders crash.
func TestProposalsFromAnotherSystemAreAppliedOnceAndInOrder(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f, leader := actortest.NewScatteredGroup(t)
			random := rand.New(rand.NewPCG(seed, 1))
			f.Remoting.Fault = func(*actortest.Parcel) int {
				switch n := random.IntN(100); {
				case n < 15:
					return 0
				case n < 20:
					return 2
				default:
					return 1
				}
			}
			f.Seed = seed + 1
			c := awayClient(f, 1, 2, 3)
			var all []*actortest.Promise
			for round := range 6 {
				for range 20 {
					all = append(all, f.Proposes(context.Background(), c, fmt.Sprint(len(all))))
					f.Clock.Advance(clientTick)
					f.Settle()
				}
				switch round {
				case 1:
					f.Crash(leader)
				case 2:
					f.Revive(leader)
				case 3:
					f.Remoting.Lose(actortest.HostOf(f.Elect()))
				case 4:
					f.Remoting.Heal()
				}
			}
			f.Remoting.Heal()
			for _, a := range all {
				for range 10 { // each lost attempt doubles the client's patience
					if a.Ended == 0 {
						f.Pass(200)
					}
				}
				if a.Ended != 1 || a.Err != nil {
					t.Fatalf("a proposal has ended %d times, with %v", a.Ended, a.Err)
				}
			}
			f.Pass(5)
			f.Agree(1, 2, 3)
			commands := f.Machines[1].All()
			for i, applied := range commands {
				if string(applied.Data) != fmt.Sprint(i) {
					t.Fatalf("got command %s at position %d", applied.Data, i)
				}
			}
			if len(commands) != len(all) {
				t.Errorf("got %d commands, want %d", len(commands), len(all))
			}
			if n := len(c.remoteRequests.open); n > 2 { // asking for the members
				t.Errorf("%d requests are still waited for", n)
			}
		})
	}
}

// The first member forwards the requests until the client has discovered the leader.
func TestAClientOfAnotherSystemFindsTheLeader(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	counts := countParcels(f)
	first := f.Others(leader)[0]
	c := awayClient(f, first)
	for i := range 10 {
		f.End(f.Proposes(t.Context(), c, fmt.Sprint(i)))
	}
	if got := counts[actortest.HostOf(leader)+" Propose"]; got < 9 {
		t.Errorf("the leader was asked %d times, want 9 at least", got)
	}
	if got := counts[actortest.HostOf(first)+" OpenSession"] +
		counts[actortest.HostOf(first)+" Propose"]; got > 2 {
		t.Errorf("the follower was asked %d times, want 2 at most", got)
	}
	if _, got := last(f.Machines[leader].All()); got != 10 {
		t.Errorf("%d were applied", got)
	}
}

// The load of local reads can be distributed over the members: one client for each.
func TestAClientThatOnlyReadsStaysWithItsMember(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	follower := f.Others(leader)[0]
	c := awayClient(f, follower)
	counts := countParcels(f)
	for range 10 {
		doing(f, func() {
			if _, err := c.QueryLocal(t.Context(), []byte("how many"), 0); err != nil {
				t.Error(err)
			}
		})
		f.Pass(10)
	}
	if got := counts[actortest.HostOf(follower)+" Query"]; got != 10 {
		t.Errorf("the member got %d of 10 queries: %v", got, counts)
	}
}

func last(all []machine.Command) (c machine.Command, count int) {
	if len(all) > 0 {
		c = all[len(all)-1]
	}
	return c, len(all)
}

// A client that was given one member goes on with the others when that is gone, and with those that
// it was given when the others are.
func TestAClientOfAnotherSystemDiscoversTheMembers(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	c := awayClient(f, leader)
	f.End(f.Proposes(t.Context(), c, "a"))
	f.Pass(2)
	f.Crash(leader)
	f.End(f.Proposes(t.Context(), c, "b"))
	next := f.Leader()
	f.Revive(leader)
	f.Elect()
	f.Crash(next)
	f.End(f.Proposes(t.Context(), c, "c"))
	for _, id := range f.Others(next) {
		if got := actortest.Texts(f.Machines[id].All()); len(got) != 3 {
			t.Errorf("member %d has %v", id, got)
		}
	}
}

func TestMembersForwardRequestsToALeaderThatAClientDoesNotReach(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	c := awayClient(f, 1, 2, 3)
	f.End(f.Proposes(t.Context(), c, "a"))
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		if p.Target.Address == actortest.HostOf(leader) || p.From == actortest.HostOf(leader) {
			return 0
		}
		return 1
	}
	f.End(f.Proposes(t.Context(), c, "b"))
	if f.Leader() != leader {
		t.Fatal("another one leads")
	}
	start := f.Status(leader).LastIndex
	f.End(f.Proposes(t.Context(), c, "c"))
	if f.Status(leader).LastIndex != start+1 {
		t.Error("it was proposed more than once")
	}
	// Once the others have another leader, that is asked, and in the end itself.
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(f.Others(leader)[0])})
	f.End(f.Proposes(t.Context(), c, "d"))
	f.Pass(int(routing.PollTicks * clientTick / actortest.Step))
	counts := countParcels(f)
	f.End(f.Proposes(t.Context(), c, "e"))
	f.End(f.Proposes(t.Context(), c, "f"))
	if got := counts[actortest.HostOf(f.Leader())+" Propose"]; got == 0 {
		t.Errorf("the leader is never asked: %v", counts)
	}
}

// A reply of the wrong kind, to an unknown request, or a repeated one.
func TestAStrayReplyToAClientIsIgnored(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	c := awayClient(f, leader)
	f.End(f.Proposes(t.Context(), c, "a"))
	f.Hold(leader, "")
	a := f.Proposes(t.Context(), c, "b")
	f.Settle()
	stray := func(number uint32, m proto.Message) {
		pid := &actor.PID{Address: f.System.Address(), Id: c.remoteRequests.id, RequestId: number}
		f.Homes[leader].Root.Send(pid, m)
		f.Settle()
	}
	for _, m := range []proto.Message{
		&raftpb.Answer{}, &raftpb.SessionOpened{Session: 7}, &raftpb.SnapshotTaken{},
		&raftpb.Status{}, &raftpb.GetStatus{}, &raftpb.MembersChanged{}, &raftpb.IsReady{},
		&raftpb.LeadershipTransferred{}, &raftpb.Applied{},
	} {
		stray(c.remoteRequests.lastID, m)
	}
	for _, number := range []uint32{0, c.remoteRequests.lastID + 1, c.remoteRequests.lastID - 1} {
		stray(number, &raftpb.Proposed{Index: 99})
		stray(number, &actor.DeadLetterResponse{})
		stray(number,
			&raftpb.Rejected{Code: raftpb.Code_TOO_LARGE, Outcome: raftpb.Outcome_NOT_APPLIED})
	}
	c.remoteRequests.SendUserMessage(nil, &raftpb.Proposed{})
	c.remoteRequests.SendUserMessage(&actor.PID{RequestId: c.remoteRequests.lastID}, 7)
	if a.Ended != 0 {
		t.Fatalf("it has ended with %v, %v", a.Result, a.Err)
	}
	clear(f.Held)
	if f.End(a); a.Err != nil || a.Result.Index == 99 {
		t.Errorf("got %v, %v", a.Result, a.Err)
	}
	stray(c.remoteRequests.lastID, &raftpb.Proposed{Index: 99})
	c.Close()
	if _, there := f.System.ProcessRegistry.GetLocal(c.remoteRequests.id); there {
		t.Error("the client is closed, and still takes replies")
	}
}

func TestErrorsAreTheSameFromAnotherSystem(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(f *actortest.Fixture, c *Client, leader *actor.PID) error
		want []error
	}{
		"too large": {
			func(f *actortest.Fixture, c *Client, _ *actor.PID) error {
				_, err := c.Propose(f.Context(), make([]byte, 1025))
				return err
			}, []error{raftpb.ErrTooLarge, raftpb.ErrNotApplied},
		},
		"query failed": {
			func(f *actortest.Fixture, c *Client, _ *actor.PID) error {
				_, err := c.Query(f.Context(), []byte("fail"))
				return err
			}, []error{raftpb.ErrQueryFailed, raftpb.ErrNotApplied},
		},
		"refused": {
			func(f *actortest.Fixture, c *Client, _ *actor.PID) error {
				return c.Promote(f.Context(), 77)
			}, []error{raftpb.ErrFailedPrecondition, raftpb.ErrNotApplied},
		},
		"a transfer to an unknown member": {
			func(f *actortest.Fixture, c *Client, _ *actor.PID) error {
				return c.TransferLeadership(f.Context(), 77)
			},
			[]error{raftpb.ErrFailedPrecondition, raftpb.ErrNotApplied},
		},
		"no such actor": {
			func(f *actortest.Fixture, c *Client, leader *actor.PID) error {
				_, err := c.TakeSnapshot(f.Context(),
					actor.NewPID(leader.Address, actorname.MemberName("g", 9)))
				return err
			}, []error{raftpb.ErrStopped, raftpb.ErrNotApplied},
		},
		"status of no such actor": {
			func(f *actortest.Fixture, c *Client, leader *actor.PID) error {
				_, err := c.Status(f.Context(),
					actor.NewPID(leader.Address, actorname.MemberName("g", 9)))
				return err
			}, []error{raftpb.ErrStopped, raftpb.ErrNotApplied},
		},
		"health of no such actor": {
			func(f *actortest.Fixture, _ *Client, leader *actor.PID) error {
				return actortest.Health(f.Context(), f.System,
					actor.NewPID(leader.Address, actorname.MemberName("g", 9)))
			}, []error{actortest.ErrNotLive, actortest.ErrNotReady},
		},
		"given up": {
			func(f *actortest.Fixture, c *Client, leader *actor.PID) error {
				f.Remoting.Silence(leader.Address)
				ctx, cancel := context.WithCancel(f.Context())
				cancel()
				_, err := c.Status(ctx, leader)
				return err
			}, []error{context.Canceled, raftpb.ErrNotApplied},
		},
		"closed": {
			func(f *actortest.Fixture, c *Client, leader *actor.PID) error {
				c.Close()
				_, err := c.Query(f.Context(), nil)
				return err
			}, []error{ErrClosed, raftpb.ErrNotApplied},
		},
		"status when closed": {
			func(f *actortest.Fixture, c *Client, leader *actor.PID) error {
				c.Close()
				_, err := c.Status(f.Context(), leader)
				return err
			}, []error{ErrClosed},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for where, f := range map[string]*actortest.Fixture{"here": actortest.NewFixture(t, 1,
				2, 3), "away": actortest.NewScattered(t, 1, 2, 3)} {
				if f.Remoting == nil {
					f.Remoting = actortest.NewRemoting(t) // cutting it off changes nothing
				}
				f.Configure = func(c *config.Config) { c.CommandBytesMax = 1024 }
				f.SpawnFounders()
				leader := f.Elect()
				for _, m := range f.Machines {
					m.OnQuery = func(payload []byte) error {
						if string(payload) == "fail" {
							return actortest.ErrTest
						}
						return nil
					}
				}
				client := awayClient(f, leader)
				var err error
				doing(f, func() { err = c.do(f, client, actortest.Copied(f.PIDs[leader])) })
				if where == "here" && (name == "given up" || name == "status when closed") {
					continue // there it may be answered at once
				}
				for _, want := range c.want {
					if !errors.Is(err, want) {
						t.Errorf("%s: got %v, want %v", where, err, want)
					}
				}
				if errors.Is(err, raftpb.ErrNotApplied) == errors.Is(err, raftpb.ErrUnknown) &&
					slices.Contains(c.want, raftpb.ErrNotApplied) {
					t.Errorf("%s: %v has two outcomes", where, err)
				}
			}
		})
	}
}

// The outcome is unknown when the reply is lost, or the connection, and "not applied" when the request
// was not sent.
func TestOutcomesOfRequestsThatAreNotRepeated(t *testing.T) {
	lostAnswers := func(p *actortest.Parcel) int {
		if p.Target.Address == "client:1" {
			return 0
		}
		return 1
	}
	for name, c := range map[string]struct {
		fault  func(*actortest.Parcel) int
		then   func(f *actortest.Fixture, leader node.ID)
		reason error
	}{
		"the answer is lost": {
			lostAnswers, func(*actortest.Fixture, node.ID) {}, raftpb.ErrDeadline,
		},
		"the address is": {lostAnswers, func(f *actortest.Fixture, leader node.ID) {
			f.Remoting.Lose(actortest.HostOf(leader))
		}, raftpb.ErrDeadline},
		"the link reports that": {lostAnswers, func(f *actortest.Fixture, leader node.ID) {
			f.Remoting.Lose(actortest.HostOf(leader))
			reportLoss(f, leader)
		}, raftpb.ErrUnreachable},
		"the member was stopped": {nil, func(f *actortest.Fixture, leader node.ID) {
			f.Stop(leader)
		}, raftpb.ErrStopped},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewScatteredGroup(t)
			cfg := Config{NoSession: true}
			client := clientOf(f, cfg, leader)
			defer client.Close()
			if c.fault == nil {
				f.Network.Isolate(leader, f.Others(leader)...) // it is never committed
			}
			f.Remoting.Fault = c.fault
			a := f.Proposes(context.Background(), client, "a")
			f.Settle()
			c.then(f, leader)
			for range int(lostAttemptMax / actortest.Step) {
				if a.Ended == 0 {
					f.Pass(2)
				}
			}
			if !errors.Is(a.Err, raftpb.ErrUnknown) || !errors.Is(a.Err, c.reason) ||
				errors.Is(a.Err, raftpb.ErrNotApplied) {
				t.Errorf("got %v, want ErrUnknown and %v", a.Err, c.reason)
			}
			if n := len(client.remoteRequests.open); n > 1 {
				t.Errorf("%d requests are still waited for", n)
			}
		})
	}
	t.Run("it was never sent", func(t *testing.T) {
		f, leader := actortest.NewScatteredGroup(t)
		nowhere := actor.NewPID("nowhere:1", actorname.MemberName("g", leader))
		client := newClient(f.System, Config{
			Members: []*actor.PID{nowhere}, NoSession: true, Timer: f.Clock, Scheduler: f.Scheduler,
			Seed: 1,
		})
		defer client.Close()
		ctx, cancel := context.WithCancel(t.Context())
		a := f.Proposes(ctx, client, "a")
		f.Pass(10)
		cancel()
		f.End(a)
		if !errors.Is(a.Err, raftpb.ErrNotApplied) || !errors.Is(a.Err, raftpb.ErrUnreachable) ||
			errors.Is(a.Err, raftpb.ErrUnknown) {
			t.Errorf("got %v, want ErrNotApplied and ErrUnreachable", a.Err)
		}
		var err error
		doing(f, func() { err = actortest.Health(t.Context(), f.System, nowhere) })
		if !errors.Is(err, actortest.ErrNotReady) || !errors.Is(err, raftpb.ErrUnreachable) ||
			errors.Is(err, actortest.ErrNotLive) {
			t.Errorf("got %v, want ErrNotReady and ErrUnreachable", err)
		}
	})
}
