package looptest_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// letters are commands: a, b, c and so on.
func letters(count int) (commands []string) {
	for i := range count {
		commands = append(commands, string(rune('a'+i)))
	}
	return commands
}

func TestASubscriberGetsNoMoreThanItsCredit(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, letters(4)...)
	s := f.SubscribeFor(leader, 1, 3)
	s.Previous = s.Indices[2] // the configuration entries of the start are left out
	s.Expect("a", "b", "c")
	f.Apply(leader, "e")
	s.Expect("a", "b", "c")
	s.Grant(f, leader, 4)
	f.Settle()
	s.Expect("a", "b", "c", "d")
	s.Grant(f, leader, 6)
	f.Settle()
	s.Expect("a", "b", "c", "d", "e")
	f.Apply(leader, "f", "g")
	s.Expect("a", "b", "c", "d", "e", "f")
	s.Grant(f, leader, math.MaxUint64)
	f.Apply(leader, "h")
	s.Expect(letters(8)...)
}

func TestAGrantNeverTakesBack(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	s := f.SubscribeFor(leader, 0, 1)
	s.Grant(f, leader, 4)
	s.Grant(f, leader, 2)
	s.Grant(f, leader, 0)
	f.Apply(leader, letters(5)...)
	s.Expect("a", "b", "c", "d")
	s.Grant(f, leader, 3)
	f.Settle()
	s.Expect("a", "b", "c", "d")
}

// Grants are absolute, so a later one stands for all that did not arrive.
func TestALostGrantIsMadeUpForByTheNext(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	s := f.SubscribeFor(leader, 0, 2)
	f.Apply(leader, letters(9)...)
	s.Expect("a", "b")
	s.Credit = 4 // that one is lost
	s.Grant(f, leader, 6)
	f.Settle()
	s.Expect(letters(6)...)
}

func TestCreditIsOfOneSubscription(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, letters(8)...)
	s := f.SubscribeFor(leader, 1, 2)
	f.System.Root.RequestWithCustomSender(f.PIDs[leader], &raftpb.GrantCredit{UpTo: 6}, s.In.PID)
	f.System.Root.RequestWithCustomSender(f.PIDs[leader],
		&raftpb.Subscribe{FromIndex: 1, Credit: 3}, s.In.PID)
	f.Settle()
	again := actortest.NewStream(t, s.In)
	again.Credit = 3
	again.Expect("a", "b", "c")
	again.Grant(f, leader, 4)
	f.Settle()
	again.Expect("a", "b", "c", "d")
}

// No order of Subscribe and grants, of those that a sender can bring about, loses one: there may be no other.
func TestAGrantMayFollowItsSubscribeAtOnce(t *testing.T) {
	ask := func(f *actortest.Fixture) *actortest.CommandStream {
		s := actortest.NewStream(f, f.Ask(1, &raftpb.Subscribe{FromIndex: 1, Credit: 1}))
		s.Credit = 1
		return s
	}
	for name, schedule := range map[string]func(*actortest.Fixture) *actortest.CommandStream{
		"both are posted to a running member": func(f *actortest.Fixture) *actortest.CommandStream {
			s := ask(f)
			s.Grant(f, 1, 100)
			return s
		},
		"both are posted before the member starts": func(
			f *actortest.Fixture,
		) *actortest.CommandStream {
			f.Stop(1)
			restartUnsettled(f, 1)
			s := ask(f)
			s.Grant(f, 1, 100)
			return s
		},
		"the member starts in between": func(f *actortest.Fixture) *actortest.CommandStream {
			f.Stop(1)
			restartUnsettled(f, 1)
			s := ask(f)
			f.Scheduler.Step(0) // Started; the Subscribe waits for the first turn
			s.Grant(f, 1, 100)
			return s
		},
		"the subscriber has an earlier subscription": func(
			f *actortest.Fixture,
		) *actortest.CommandStream {
			s := f.Subscribe(1, 1)
			f.System.Root.RequestWithCustomSender(f.PIDs[1],
				&raftpb.Subscribe{FromIndex: 1, Credit: 1}, s.In.PID)
			s = actortest.NewStream(f, s.In)
			s.Grant(f, 1, 100)
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1)
			f.SpawnFounders()
			f.Elect()
			f.Apply(1, letters(10)...)
			s := schedule(f)
			f.Elect()
			s.Expect(letters(10)...)
		})
	}
}

// restartUnsettled spawns a member that has had no turn yet.
func restartUnsettled(f *actortest.Fixture, id node.ID) {
	f.Helper()
	journal := &actortest.Journal{}
	pid, err := spawn.RaftActor(f.System.Root, f.Config(id), func() machine.Machine { return journal })
	if err != nil {
		f.Fatal(err)
	}
	f.PIDs[id], f.Machines[id] = pid, journal
}

// A GrantCredit has no reply, and is handled even if the member is full.
func TestGrantsOfNobodyAreNothing(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax = 8 }
	f.SpawnFounders()
	f.Elect()
	stranger := actortest.NewInbox(f.System)
	s := f.SubscribeFor(1, 0, 1)
	post := func() {
		for i := range 100 {
			f.System.Root.RequestWithCustomSender(f.PIDs[1], &raftpb.GrantCredit{UpTo: uint64(i)},
				stranger.PID)
			f.System.Root.Send(f.PIDs[1], &raftpb.GrantCredit{UpTo: uint64(i)})
			s.Grant(f, 1, uint64(i))
		}
	}
	post()
	f.Settle()
	if n := f.Status(1).Subscribers; n != 1 {
		t.Errorf("%d subscribers, want 1", n)
	}
	f.Apply(1, "a", "b")
	s.Expect("a", "b")
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	f.System.Root.Stop(f.PIDs[1])
	f.Settle()
	post()
	clear(f.Held)
	f.Settle()
	f.NoReply(stranger)
	s.ExpectEnd(raftpb.SubscriptionEnded_STOPPED, s.Previous+1)
}

// Many grants of those who have subscribed leave room for requests.
func TestGrantsDoNotFillTheRequestLane(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax = 8 }
	f.SpawnFounders()
	f.Elect()
	s := f.SubscribeFor(1, 0, 1)
	for i := range 1000 {
		s.Grant(f, 1, uint64(i))
	}
	in := f.Propose(1, "a")
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, in)
	s.Expect("a")
}

// And a full request lane holds no credit up.
func TestAFullRequestLaneHoldsNoCreditUp(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax = 8 }
	f.SpawnFounders()
	f.Elect()
	s := f.SubscribeFor(1, 0, 1)
	f.Apply(1, "a", "b", "c")
	for range 20 {
		f.Ask(1, &raftpb.Query{})
	}
	s.Grant(f, 1, 3)
	f.Settle()
	s.Expect("a", "b", "c")
}

func TestASubscriberThatNeverGrantsHoldsNobodyUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f, leader := actortest.NewGroup(t)
	for range 20 {
		f.SubscribeFor(leader, 0, 1)
	}
	slow, live := f.SubscribeFor(leader, 0, 10), f.SubscribeFor(leader, 0, 10_000)
	f.Apply(leader, letters(10)...)
	slow.Expect(letters(10)...)

	// From here on there is only one to feed: each command costs the hub the same turns as if the others were not
	// there, and what waits for them is what they have granted.
	turns := 0
	trace := f.Scheduler.Trace
	f.Scheduler.Trace = func(self *actor.PID, message any) {
		trace(self, message)
		if self.Id == actorname.MemberName("g", leader)+"/subscriptions" {
			turns++
		}
	}
	for i := range 1000 {
		f.Apply(leader, fmt.Sprint(i))
		live.Take()
		if len(live.Commands) != 10+i+1 {
			t.Fatalf("after command %d the one that reads has %d", i, len(live.Commands))
		}
	}
	slow.Expect(letters(10)...)
	if turns != 1000 {
		t.Errorf("the hub took %d turns for 1000 commands", turns)
	}
	slow.Grant(f, leader, 1010)
	f.Settle()
	if slow.Take(); len(slow.Commands) != 1010 {
		t.Errorf("the slow one goes on to %d, want 1010", len(slow.Commands))
	}
}
