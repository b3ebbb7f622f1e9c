package looptest_test

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestSubscribeFromNowOn(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	at := f.Apply(leader, "a")
	s := f.Subscribe(leader, 0)
	if !s.Started || s.Previous != at.Index {
		t.Errorf("starts after %d (started: %v), want %d", s.Previous, s.Started, at.Index)
	}
	f.Apply(leader, "b", "c")
	s.Expect("b", "c")
}

func TestSubscribeFromTheBeginningAndThenLive(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b")
	for id := node.ID(1); id <= 3; id++ {
		s := f.Subscribe(id, 1)
		if s.Previous = s.Indices[len(s.Indices)-1]; !s.Started {
			t.Error("not started")
		}
		s.Expect("a", "b")
	}
	s := f.Subscribe(f.Others(leader)[0], 1)
	f.Apply(leader, "c")
	f.Pass(3)
	s.Expect("a", "b", "c")
}

func TestSubscribeFromARetainedIndex(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	b := f.Apply(leader, "b")
	f.Apply(leader, "c")
	s := f.Subscribe(leader, b.Index)
	s.Expect("b", "c")
	s = f.Subscribe(leader, b.Index+1)
	s.Expect("c")
}

func TestSubscribeFromAnIndexThatIsStillToCome(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	a := f.Apply(leader, "a")
	s := f.Subscribe(leader, a.Index+3)
	if !s.Started || s.Previous != a.Index+2 {
		t.Errorf("starts after %d, want %d", s.Previous, a.Index+2)
	}
	f.Apply(leader, "b", "c", "d", "e")
	s.Expect("d", "e")
}

func TestSubscribeFromACompactedIndex(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = 2 }
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a", "b", "c", "d")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	first := f.Status(1).FirstIndex
	for from := uint64(1); from < first; from++ {
		s := f.Subscribe(1, from)
		s.ExpectEnd(raftpb.SubscriptionEnded_SNAPSHOT, first)
		if s.Started || len(s.Commands) > 0 {
			t.Errorf("got %q although %d is gone", s.Commands, from)
		}
	}
	s := f.Subscribe(1, first)
	s.Expect("c", "d")
}

func TestASubscriptionReplaysWhileWritesGoOn(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.ApplyMany(leader, 3000)
	s := actortest.NewStream(t, f.Ask(leader, &raftpb.Subscribe{FromIndex: 1, Credit: 10_000}))
	s.Credit = 10_000
	for i := range 200 { // a turn of an actor, and sometimes a command
		if f.Scheduler.Len() > 0 {
			f.Scheduler.Step(i % f.Scheduler.Len())
		}
		if i%4 == 0 {
			f.Propose(leader, fmt.Sprint("live", i))
			f.Network.Deliver()
		}
	}
	f.Settle()
	s.Take()
	want := f.Machines[leader].All()
	if len(s.Commands) != len(want) {
		t.Fatalf("%d commands, want %d", len(s.Commands), len(want))
	}
	for i, c := range want {
		if s.Commands[i] != string(c.Data) || s.Indices[i] != uint64(c.Index) {
			t.Fatalf("command %d is %q at %d, want %q at %d", i, s.Commands[i], s.Indices[i],
				c.Data, c.Index)
		}
	}
}

func TestUnsubscribe(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	s := f.Subscribe(leader, 0)
	a := f.Apply(leader, "a")
	f.System.Root.Send(f.PIDs[leader], &raftpb.Unsubscribe{Subscriber: s.In.PID})
	f.Settle()
	s.ExpectEnd(raftpb.SubscriptionEnded_UNSUBSCRIBED, a.Index+1)
	f.Apply(leader, "b")
	s.Expect("a")
}

func TestASecondSubscribeReplacesTheFirst(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	s := f.Subscribe(leader, 0)
	f.Apply(leader, "b")
	s.Expect("b")
	f.System.Root.RequestWithCustomSender(f.PIDs[leader], &raftpb.Subscribe{FromIndex: 1}, s.In.PID)
	f.Settle()
	again := actortest.NewStream(t, s.In)
	again.Expect("a", "b")
	f.Apply(leader, "c")
	again.Expect("a", "b", "c")
}

func TestTheSubscriberMayBeNamed(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	in := actortest.NewInbox(f.System)
	f.System.Root.Send(f.PIDs[leader], &raftpb.Subscribe{Subscriber: in.PID, FromIndex: 1})
	f.System.Root.Send(f.PIDs[leader], &raftpb.Subscribe{}) // no subscriber: a dead letter
	f.Apply(leader, "a")
	actortest.NewStream(t, in).Expect("a")
}

func TestASubscriberThatDiesIsForgotten(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	got := 0
	subscriber := f.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raftpb.Applied); ok {
			got++
		}
	}, actor.WithMailbox(f.Scheduler.NewSingleLane())))
	f.System.Root.Send(f.PIDs[leader], &raftpb.Subscribe{Subscriber: subscriber})
	f.Settle()
	f.Apply(leader, "a")
	dead := 0
	f.System.EventStream.Subscribe(func(event any) {
		if letter, ok := event.(*actor.DeadLetterEvent); ok && letter.PID.Equal(subscriber) {
			dead++
		}
	})
	f.System.Root.Stop(subscriber)
	f.Settle()
	f.Apply(leader, "b")
	if n := f.Status(leader).Subscribers; got != 1 || dead > 0 || n != 0 {
		t.Errorf("the subscriber got %d, %d went to its grave, and %d are left", got, dead, n)
	}

	// One that was dead before, and one that dies before it is looked at.
	f.System.Root.Send(f.PIDs[leader], &raftpb.Subscribe{Subscriber: subscriber})
	f.Settle()
	f.Apply(leader, "c")
	if dead > 0 {
		t.Errorf("%d letters to a subscriber that was dead before", dead)
	}
	subscriber = f.System.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {},
		actor.WithMailbox(f.Scheduler.NewSingleLane())))
	f.Held[actorname.MemberName("g", leader)+"/subscriptions"] = true
	f.System.Root.Send(f.PIDs[leader], &raftpb.Subscribe{Subscriber: subscriber})
	f.System.Root.Stop(subscriber)
	f.Settle()
	clear(f.Held)
	f.Apply(leader, "d")
	if n := f.Status(leader).Subscribers; n != 0 {
		t.Errorf("%d subscribers are left", n)
	}
}

func TestARestorePastTheSubscriberEndsItsSubscription(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	leader := f.Elect()
	late := f.Others(leader)[0]
	f.Apply(leader, "a")
	f.Pass(3)
	s := f.Subscribe(late, 1)
	future := f.Subscribe(late, 1000)
	f.Network.Isolate(late, f.Others(late)...)
	f.Apply(leader, "b", "c")
	at := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Network.Heal()
	f.Until("the snapshot", func() bool {
		return len(actortest.Events[*event.SnapshotRestored](f)) > 0
	})
	s.Expect("a")
	s.ExpectEnd(raftpb.SubscriptionEnded_SNAPSHOT, at.Index+1)
	future.Take()
	if future.Ended != nil {
		t.Errorf("a subscription from an index that is still to come was ended: %v", future.Ended)
	}
	again := f.Subscribe(late, s.Ended.ResumeIndex)
	f.Apply(f.Leader(), "d")
	f.Pass(3)
	again.Expect("d")
}

func TestACompactionDuringReplayIsNoGap(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries, c.CommandBytesMax = -1, 1<<20 }
	f.SpawnFounders()
	f.Elect()
	big := string(make([]byte, 1<<19))
	for range 6 {
		f.Apply(1, big)
	}
	raftName, applierName := actorname.MemberName("g", 1), actorname.MemberName("g", 1)+"/applier"
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 1})
	s := actortest.NewStream(t, in)
	// The subscriber has the first part when the log is compacted.
	for len(in.All()) < 2 {
		f.Scheduler.Step(0)
	}
	f.Held[applierName] = true
	f.Run()
	f.Held[applierName], f.Held[raftName] = false, true
	f.Run()
	clear(f.Held)
	taken := f.Ask(1, &raftpb.TakeSnapshot{})
	f.Settle()
	actortest.Only[*raftpb.SnapshotTaken](f, taken)
	s.Take()
	if s.Ended == nil && len(s.Commands) != 6 {
		t.Errorf("%d commands and no end", len(s.Commands))
	}
	if s.Ended != nil && s.Ended.Reason != raftpb.SubscriptionEnded_SNAPSHOT {
		t.Errorf("got %v", s.Ended)
	}
}

// A subscription that ends in the middle of its replay can be gone on with where it was.
func TestASubscriptionThatEndsWhileReplayingCanBeResumed(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, 50)
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 1})
	// the log is read, and has not come through yet
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	f.Settle()
	f.NoReply(in)
	f.System.Root.Stop(f.PIDs[1])
	f.Settle()
	clear(f.Held)
	f.Settle()
	if end := actortest.Only[*raftpb.SubscriptionEnded](f, in); end.ResumeIndex != 1 {
		t.Errorf("got %v, want to resume at 1: nothing was given", end)
	}
}

func TestUnsubscribeIsAlwaysAnswered(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	in := f.Ask(1, &raftpb.Unsubscribe{})
	f.Settle()
	actortest.Only[*raftpb.SubscriptionEnded](f, in)
}
