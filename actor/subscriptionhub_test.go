package raft

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

func TestSubscribersMax(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.SubscribersMax = 3 }
	f.spawnFounders()
	f.elect()
	var all []*commandStream
	for range 3 {
		all = append(all, f.subscribe(1, 1))
	}
	in := f.ask(1, &Subscribe{FromIndex: 1})
	f.settle()
	if r := f.rejected(in, Code_OVERLOADED, Outcome_NOT_APPLIED); r.RetryAfterMs == 0 {
		t.Errorf("got %v, want a hint when to try again", r)
	}
	if n := f.status(1).Queues.RequestsRejected; n != 1 {
		t.Errorf("%d refused, want 1", n)
	}
	// One that has subscribed may do it again, and who leaves makes room.
	f.system.Root.RequestWithCustomSender(f.pids[1], &Subscribe{FromIndex: 1}, all[0].in.pid)
	f.system.Root.Send(f.pids[1], &Unsubscribe{Subscriber: all[1].in.pid})
	f.settle()
	f.apply(1, "a")
	all[2].expect("a")
	late := f.subscribe(1, 1)
	late.expect("a")
	if n := f.status(1).Subscribers; n != 3 {
		t.Errorf("%d subscribers, want 3", n)
	}
}

func TestASubscriberThatCannotBeReachedCostsNothing(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	f.apply(1, "a")
	letters := 0
	f.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*actor.DeadLetterEvent); ok {
			letters++
		}
	})
	for _, subscriber := range []*actor.PID{
		nil, {}, actor.NewPID(f.system.Address(), "missing"), actor.NewPID("far.away:1", "subscriber"),
	} {
		f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: subscriber, FromIndex: 1})
		f.system.Root.Send(f.pids[1], &GrantCredit{Subscriber: subscriber, UpTo: 5})
		f.settle()
		f.system.Root.Send(f.pids[1], &Unsubscribe{Subscriber: subscriber})
		f.settle()
	}
	if n := f.status(1).Subscribers; n != 0 || letters > 0 {
		t.Errorf("%d subscribers and %d dead letters, want none", n, letters)
	}
}

// far is a process of another actor system.
type far struct {
	watchers int
	got      []any
}

// A subscriber of another actor system is watched, and forgotten when it is said to be dead: its name proves nothing.
func TestASubscriberOfAnotherSystem(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	process, pid := &far{}, actor.NewPID("far.away:1", "subscriber")
	f.system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return process, pid.Address == "far.away:1"
	})
	f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: pid})
	f.settle()
	f.apply(1, "a")
	if process.watchers != 1 || len(process.got) != 2 {
		t.Errorf("%d watchers and %v, want one, and a command", process.watchers, process.got)
	}
	hub := actor.NewPID(f.system.Address(), Name("g", 1)+"/subscriptions")
	there, _ := f.system.ProcessRegistry.Get(hub)
	there.SendSystemMessage(hub, &actor.Terminated{Who: pid})
	f.settle()
	if n := f.status(1).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// A future takes one message and is gone.
func TestAFutureIsASubscriberForOneMessage(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	future := f.system.Root.RequestFuture(f.pids[1], &Subscribe{}, -1)
	f.settle()
	if m, err := future.Result(); err != nil {
		t.Error(err)
	} else if _, ok := m.(*SubscriptionStarted); !ok {
		t.Errorf("got %T{%v}, want a SubscriptionStarted", m, m)
	}
	f.apply(1, "a")
	if n := f.status(1).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// A name may be taken again before the member hears that its first bearer is dead.
func TestANamesakeOfASubscriberIsSomebodyElse(t *testing.T) {
	for _, subscribes := range []bool{false, true} {
		t.Run(fmt.Sprint("it subscribes: ", subscribes), func(t *testing.T) {
			f := newFixture(t, 1)
			f.spawnFounders()
			f.elect()
			got := map[string]int{}
			spawn := func(who string) *actor.PID {
				pid, err := f.system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*Applied); ok {
						got[who]++
					}
				}, actor.WithMailbox(f.scheduler.NewSingleLane())), "namesake")
				if err != nil {
					t.Fatal(err)
				}
				return pid
			}
			pid := spawn("first")
			f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: pid})
			f.settle()
			f.apply(1, "a")
			f.held[Name("g", 1)+"/subscriptions"] = true
			f.system.Root.Stop(pid)
			f.settle()
			pid = spawn("second")
			f.settle()
			if subscribes {
				f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: pid})
				f.settle()
			}
			clear(f.held)
			f.settle()
			f.apply(1, "b", "c")
			want := 0
			if subscribes {
				want = 2
			}
			if got["first"] != 1 || got["second"] != want {
				t.Errorf("got %v, want 1 and %d", got, want)
			}
			// The second is watched as the first was.
			f.system.Root.Stop(pid)
			f.settle()
			if n := f.status(1).Subscribers; n != 0 {
				t.Errorf("%d subscribers, want none", n)
			}
		})
	}
}

// A subscriber receives all commands that it proposes after its Subscribe, even if the hub is late.
func TestFromNowOnIsFromWhenItWasAsked(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	f.apply(1, "before")
	f.held[Name("g", 1)+"/subscriptions"] = true
	in := f.ask(1, &Subscribe{})
	f.apply(1, "a", "b")
	clear(f.held)
	f.settle()
	newStreamFrom(t, in).expect("a", "b")
}

// newStreamFrom is a stream that begins in the middle of commands.
func newStreamFrom(tb testing.TB, in *inbox) *commandStream {
	s := newStream(tb, in)
	if got := in.all(); len(got) > 0 {
		if m, ok := got[0].(*SubscriptionStarted); ok {
			s.previous = m.PreviousIndex
		}
	}
	return s
}

// A member that comes back begins with its snapshot; from now on means behind it, also before it has taken that over.
func TestFromNowOnAtAMemberThatIsStarting(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	f.elect()
	f.apply(1, "a", "b")
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	f.stop(1)
	f.restartUnsettled(1)
	f.held[Name("g", 1)+"/applier"] = true
	f.run()
	s := f.subscribe(1, 0)
	clear(f.held)
	f.elect()
	f.apply(1, "c")
	s.expect("c")
	if s.ended != nil {
		t.Errorf("got %v", s.ended)
	}
}

// A subscriber may ask before the member has had a turn.
func TestASubscribeMayComeBeforeTheMemberHasStarted(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	f.apply(1, "a")
	f.stop(1)
	f.restartUnsettled(1)
	in := f.ask(1, &Subscribe{FromIndex: 1})
	f.elect()
	newStreamFrom(t, in).expect("a")
}
