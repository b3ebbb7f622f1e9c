package looptest_test

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
)

func TestSubscribersMax(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.SubscribersMax = 3 }
	f.SpawnFounders()
	f.Elect()
	var all []*actortest.CommandStream
	for range 3 {
		all = append(all, f.Subscribe(1, 1))
	}
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 1})
	f.Settle()
	if r := f.Rejected(in, raftpb.Code_OVERLOADED,
		raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs == 0 {
		t.Errorf("got %v, want a hint when to try again", r)
	}
	if n := f.Status(1).Queues.RequestsRejected; n != 1 {
		t.Errorf("%d refused, want 1", n)
	}
	// One that has subscribed may do it again, and who leaves makes room.
	f.System.Root.RequestWithCustomSender(f.PIDs[1], &raftpb.Subscribe{FromIndex: 1}, all[0].In.PID)
	f.System.Root.Send(f.PIDs[1], &raftpb.Unsubscribe{Subscriber: all[1].In.PID})
	f.Settle()
	f.Apply(1, "a")
	all[2].Expect("a")
	late := f.Subscribe(1, 1)
	late.Expect("a")
	if n := f.Status(1).Subscribers; n != 3 {
		t.Errorf("%d subscribers, want 3", n)
	}
}

func TestASubscriberThatCannotBeReachedCostsNothing(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a")
	letters := 0
	f.System.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*actor.DeadLetterEvent); ok {
			letters++
		}
	})
	for _, subscriber := range []*actor.PID{
		nil,
		{},
		actor.NewPID(f.System.Address(), "missing"),
		actor.NewPID("far.away:1", "subscriber"),
	} {
		f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: subscriber, FromIndex: 1})
		f.System.Root.Send(f.PIDs[1], &raftpb.GrantCredit{Subscriber: subscriber, UpTo: 5})
		f.Settle()
		f.System.Root.Send(f.PIDs[1], &raftpb.Unsubscribe{Subscriber: subscriber})
		f.Settle()
	}
	if n := f.Status(1).Subscribers; n != 0 || letters != 3 {
		t.Errorf("%d subscribers and %d dead letters, want 0, and 3 for the nil one", n, letters)
	}
}

// far is a process of another actor system.
type far struct {
	watchers int
	got      []any
}

// A subscriber of another actor system is watched, and forgotten when it is said to be dead: its name proves nothing.
func TestASubscriberOfAnotherSystem(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	subscriber, pid := &far{}, actor.NewPID("far.away:1", "subscriber")
	f.System.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return subscriber, pid.Address == "far.away:1"
	})
	f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: pid})
	f.Settle()
	f.Apply(1, "a")
	if subscriber.watchers != 1 || len(subscriber.got) != 2 {
		t.Errorf("%d watchers and %v, want one, and a command", subscriber.watchers, subscriber.got)
	}
	hub := actor.NewPID(f.System.Address(), actorname.MemberName("g", 1)+"/subscriptions")
	there, _ := f.System.ProcessRegistry.Get(hub)
	there.SendSystemMessage(hub, &actor.Terminated{Who: pid})
	f.Settle()
	if n := f.Status(1).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// A future takes one message and is gone.
func TestAFutureIsASubscriberForOneMessage(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	future := f.System.Root.RequestFuture(f.PIDs[1], &raftpb.Subscribe{}, -1)
	f.Settle()
	if m, err := future.Result(); err != nil {
		t.Error(err)
	} else if _, ok := m.(*raftpb.SubscriptionStarted); !ok {
		t.Errorf("got %T{%v}, want a SubscriptionStarted", m, m)
	}
	f.Apply(1, "a")
	if n := f.Status(1).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// A name may be taken again before the member hears that its first bearer is dead.
func TestANamesakeOfASubscriberIsSomebodyElse(t *testing.T) {
	for _, subscribes := range []bool{false, true} {
		t.Run(fmt.Sprint("it subscribes: ", subscribes), func(t *testing.T) {
			f := actortest.NewFixture(t, 1)
			f.SpawnFounders()
			f.Elect()
			got := map[string]int{}
			spawn := func(who string) *actor.PID {
				pid, err := f.System.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*raftpb.Applied); ok {
						got[who]++
					}
				}, actor.WithMailbox(f.Scheduler.NewSingleLane())), "namesake")
				if err != nil {
					t.Fatal(err)
				}
				return pid
			}
			pid := spawn("first")
			f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: pid})
			f.Settle()
			f.Apply(1, "a")
			f.Held[actorname.MemberName("g", 1)+"/subscriptions"] = true
			f.System.Root.Stop(pid)
			f.Settle()
			pid = spawn("second")
			f.Settle()
			if subscribes {
				f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: pid})
				f.Settle()
			}
			clear(f.Held)
			f.Settle()
			f.Apply(1, "b", "c")
			want := 0
			if subscribes {
				want = 2
			}
			if got["first"] != 1 || got["second"] != want {
				t.Errorf("got %v, want 1 and %d", got, want)
			}
			// The second is watched as the first was.
			f.System.Root.Stop(pid)
			f.Settle()
			if n := f.Status(1).Subscribers; n != 0 {
				t.Errorf("%d subscribers, want none", n)
			}
		})
	}
}

// A subscriber receives all commands that it proposes after its Subscribe, even if the hub is late.
func TestFromNowOnIsFromWhenItWasAsked(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "before")
	f.Held[actorname.MemberName("g", 1)+"/subscriptions"] = true
	in := f.Ask(1, &raftpb.Subscribe{})
	f.Apply(1, "a", "b")
	clear(f.Held)
	f.Settle()
	newStreamFrom(t, in).Expect("a", "b")
}

// newStreamFrom is a stream that begins in the middle of commands.
func newStreamFrom(tb testing.TB, in *actortest.Inbox) *actortest.CommandStream {
	s := actortest.NewStream(tb, in)
	if got := in.All(); len(got) > 0 {
		if m, ok := got[0].(*raftpb.SubscriptionStarted); ok {
			s.Previous = m.PreviousIndex
		}
	}
	return s
}

// A member that comes back begins with its snapshot; from now on means behind it, also before it has taken that over.
func TestFromNowOnAtAMemberThatIsStarting(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a", "b")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.Stop(1)
	restartUnsettled(f, 1)
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	f.Run()
	s := f.Subscribe(1, 0)
	clear(f.Held)
	f.Elect()
	f.Apply(1, "c")
	s.Expect("c")
	if s.Ended != nil {
		t.Errorf("got %v", s.Ended)
	}
}

// A subscriber may ask before the member has had a turn.
func TestASubscribeMayComeBeforeTheMemberHasStarted(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a")
	f.Stop(1)
	restartUnsettled(f, 1)
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 1})
	f.Elect()
	newStreamFrom(t, in).Expect("a")
}
