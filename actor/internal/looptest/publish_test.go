package looptest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestThousandsOfSubscribersEachGetEverything(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f := actortest.NewFixture(t, 1)
	f.Scheduler.Trace = nil
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, letters(10)...)
	var all []*actortest.CommandStream
	for i := range uint64(5000) {
		s := actortest.NewStream(t, f.Ask(1, &raftpb.Subscribe{FromIndex: 1, Credit: 1 + i%40}))
		s.Credit = 1 + i%40
		all = append(all, s)
	}
	f.Apply(1, letters(10)...)
	for _, s := range all {
		s.Grant(f, 1, 20+s.Credit%3)
	}
	f.Apply(1, letters(3)...)
	for i, s := range all {
		s.Grant(f, 1, 23)
		if i%1000 == 0 {
			f.Settle()
		}
	}
	f.Settle()
	want := slices.Concat(letters(10), letters(10), letters(3))
	for _, s := range all {
		s.Expect(want...)
	}
	if n := f.Status(1).Subscribers; n != 5000 {
		t.Errorf("%d subscribers in the status, want 5000", n)
	}
	f.Stop(1)
	for _, s := range all {
		s.ExpectEnd(raftpb.SubscriptionEnded_STOPPED, s.Previous+1)
	}
}

// order notes to whom Applied are given, in order.
type order struct {
	pid  *actor.PID
	name string
	to   *[]string
}

func newOrder(f *actortest.Fixture, name string, to *[]string) *order {
	o := &order{name: name, to: to}
	o.pid, _ = f.System.ProcessRegistry.Add(o, name)
	return o
}

func (o *order) SendUserMessage(_ *actor.PID, message any) {
	if _, ok := actor.UnwrapEnvelopeMessage(message).(*raftpb.Applied); ok {
		*o.to = append(*o.to, o.name)
	}
}
func (*order) SendSystemMessage(*actor.PID, any) {}
func (*order) Stop(*actor.PID)                   {}

// Some replay a long log, each from another place, while others are up to date and new commands keep coming: everybody
// gets a chunk in turn.
func TestThoseWhoReplayAndThoseUpToDateTakeTurns(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const old, size, perChunk = 60, 1 << 18, 4
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.UnappliedBytesMax = 1 << 30 }
	f.SpawnFounders()
	f.Elect()
	first := node.Index(0)
	for range old {
		if at := f.Apply(1, string(make([]byte, size))); first == 0 {
			first = node.Index(at.Index)
		}
	}
	var given []string
	for i := range 20 {
		live := newOrder(f, fmt.Sprint("live", i), &given)
		f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: live.pid, Credit: 1 << 20})
	}
	f.Settle()
	// Their places differ by more than a chunk.
	for i, behind := range []node.Index{0, 2 * perChunk, 4 * perChunk} {
		laggard := newOrder(f, fmt.Sprint("laggard", i), &given)
		f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{
			Subscriber: laggard.pid, FromIndex: uint64(first + behind), Credit: 1 << 20,
		})
	}
	count := func(name string) (n int) {
		for _, to := range given {
			if to == name {
				n++
			}
		}
		return n
	}
	lives := 0
	for count("laggard0") < old {
		if lives++; lives > 10*old {
			t.Fatalf("the laggard has %d of %d commands after %d new ones", count("laggard0"), old, lives)
		}
		f.Propose(1, "new")
		for range 5 { // fewer turns than one chunk needs, so that a subscriber always lacks something
			if f.Scheduler.Len() > 0 {
				f.Scheduler.Step(0)
			}
		}
	}
	// All subscribers take turns: each waits for at most one chunk of every other one. Those that
	// are up to date may get one more, because it needs no reading.
	turns := turnsOf(given)
	for _, name := range []string{"laggard0", "laggard1", "laggard2", "live"} {
		others := 0
		for _, turn := range turns[slices.Index(turns, name):] {
			switch turn {
			case name:
				others = 0
			case "live":
			default:
				if others++; others > 3 {
					t.Errorf("%s waited for %d chunks of others: %v", name, others, turns)
				}
			}
		}
	}
	f.Settle()
	for i := range 20 {
		if n := count(fmt.Sprint("live", i)); n != lives {
			t.Errorf("live%d has %d commands, want %d", i, n, lives)
		}
	}
}

// turnsOf combines the consecutive messages to one subscriber. Those that are up to date count as
// one.
func turnsOf(given []string) (turns []string) {
	for _, name := range given {
		if strings.HasPrefix(name, "live") {
			name = "live"
		}
		if len(turns) == 0 || turns[len(turns)-1] != name {
			turns = append(turns, name)
		}
	}
	return turns
}

// More than one turn gives are given in several, and everybody gets all.
func TestWhatIsTooMuchForOneTurnIsGivenInSeveral(t *testing.T) {
	const commands, subscribers = 3000, 20
	f := actortest.NewFixture(t, 1)
	f.Scheduler.Trace = nil
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, commands)
	most, total := 0, 0
	var all []*actortest.CommandStream
	for range subscribers {
		s := actortest.NewStream(t, f.Ask(1, &raftpb.Subscribe{FromIndex: 1, Credit: commands}))
		s.Credit = commands
		all = append(all, s)
	}
	f.Scheduler.Trace = func(self *actor.PID, message any) {
		now := 0
		for _, s := range all {
			now += len(s.In.All())
		}
		most, total = max(most, now-total), now
	}
	f.Settle()
	for _, s := range all {
		if s.Take(); len(s.Commands) != commands {
			t.Fatalf("%d commands, want %d", len(s.Commands), commands)
		}
	}
	if most > subscribe.ChunkMessagesMax+2*subscribers {
		t.Errorf("%d messages in one turn, want about %d at most", most, subscribe.ChunkMessagesMax)
	}
	if commands*subscribers < 2*subscribe.ChunkMessagesMax {
		t.Error("one turn could have given all: this proves nothing")
	}
}

func (p *far) SendUserMessage(_ *actor.PID, message any) { p.got = append(p.got, message) }
func (p *far) SendSystemMessage(_ *actor.PID, message any) {
	switch message.(type) {
	case *actor.Watch:
		p.watchers++
	case *actor.Unwatch:
		p.watchers--
	}
}
func (*far) Stop(*actor.PID) {}

// A subscriber without credit is informed at once when a snapshot covers its next index.
func TestARestoreEndsASubscriptionThatHasNoCredit(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	leader := f.Elect()
	late := f.Others(leader)[0]
	f.Apply(leader, "a")
	f.Pass(3)
	s := f.SubscribeFor(late, 1, 1)
	s.Expect("a")
	f.Network.Isolate(late, f.Others(late)...)
	f.Apply(leader, "b", "c")
	at := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Network.Heal()
	f.Until("the snapshot", func() bool {
		return len(actortest.Events[*event.SnapshotRestored](f)) > 0
	})
	f.Settle()
	s.ExpectEnd(raftpb.SubscriptionEnded_SNAPSHOT, at.Index+1)
	if n := f.Status(late).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// Who waits for credit while the log is compacted hears of it when it has some.
func TestACompactionPastASubscriberWithoutCreditIsNoGap(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = 1 }
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a")
	s := f.SubscribeFor(1, 1, 1)
	s.Expect("a")
	f.Apply(1, "b", "c", "d")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	s.Grant(f, 1, 10)
	f.Settle()
	s.Expect("a")
	first := f.Status(1).FirstIndex
	s.ExpectEnd(raftpb.SubscriptionEnded_SNAPSHOT, first)
	again := f.Subscribe(1, first)
	again.Expect("d")
}

// A member that stops tells everybody where to go on; when it is back, or at another member, that is where it goes on.
func TestAStreamGoesOnWhereItEnded(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, letters(6)...)
	streams := []*actortest.CommandStream{f.Subscribe(leader, 1), f.SubscribeFor(leader, 1, 2)}
	f.Stop(leader)
	f.Until("a new leader", func() bool { return f.Leader() != 0 })
	f.Apply(f.Leader(), "g")
	f.Spawn(leader, &actortest.Journal{})
	f.Elect()
	for _, s := range streams {
		s.ExpectEnd(raftpb.SubscriptionEnded_STOPPED, s.Previous+1)
		for _, id := range f.Others(0) {
			again := f.Subscribe(id, s.Ended.ResumeIndex)
			if got := append(slices.Clone(s.Commands), again.Commands...); !slices.Equal(got,
				letters(7)) {
				t.Errorf("at member %d it goes on with %q after %q", id, again.Commands, s.Commands)
			}
			if len(again.Indices) > 0 && len(s.Indices) > 0 &&
				again.Indices[0] <= s.Indices[len(s.Indices)-1] {
				t.Errorf("at member %d it goes on at %d after %d", id, again.Indices[0], s.Previous)
			}
		}
	}
}

// Nothing wakes the hub of a member that has no subscribers any more.
func TestTheHubSleepsWithoutSubscribers(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	s := f.Subscribe(1, 0)
	f.Apply(1, "a")
	f.System.Root.Send(f.PIDs[1], &raftpb.Unsubscribe{Subscriber: s.In.PID})
	f.Apply(1, "b")
	turns := 0
	f.Scheduler.Trace = func(self *actor.PID, message any) {
		if self.Id == actorname.MemberName("g", 1)+"/subscriptions" {
			turns++
		}
	}
	f.Apply(1, letters(10)...)
	f.Clock.Jump(time.Minute)
	f.Settle()
	if turns > 0 {
		t.Errorf("%d turns without subscribers", turns)
	}
}

// A subscriber that subscribes while the member stops gets a reply, too.
func TestStoppingAnswersThoseWhoHaveJustSubscribed(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Held[actorname.MemberName("g", 1)+"/subscriptions"] = true
	s := f.Subscribe(1, 7)
	f.System.Root.Stop(f.PIDs[1])
	f.Settle() // the hub handles Stopping first
	clear(f.Held)
	f.Settle()
	f.ExpectGone(1)
	s.ExpectEnd(raftpb.SubscriptionEnded_STOPPED, 7)
}

// The end of an actor may be told when another one has its name already, and has subscribed.
func TestALateWordOfAnEndIsNotOfANamesake(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	got := 0
	subscriber := f.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raftpb.Applied); ok {
			got++
		}
	}, actor.WithMailbox(f.Scheduler.NewSingleLane())))
	f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: subscriber})
	f.Settle()
	hub := actor.NewPID(f.System.Address(), actorname.MemberName("g", 1)+"/subscriptions")
	process, _ := f.System.ProcessRegistry.Get(hub)
	process.SendSystemMessage(hub, &actor.Terminated{Who: subscriber})
	f.Settle()
	f.Apply(1, "a")
	if got != 1 {
		t.Errorf("the namesake got %d commands, want 1", got)
	}
}

// Who has left is not watched any more.
func TestAFormerSubscriberIsNotWatched(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	subscriber := f.System.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {},
		actor.WithMailbox(f.Scheduler.NewSingleLane())))
	f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: subscriber})
	f.Settle()
	f.System.Root.Send(f.PIDs[1], &raftpb.Unsubscribe{Subscriber: subscriber})
	f.Settle()
	f.Held[actorname.MemberName("g", 1)+"/subscriptions"] = true
	f.System.Root.Stop(subscriber)
	f.Settle()
	for _, pid := range f.Scheduler.Runnable() {
		if pid.Id == actorname.MemberName("g", 1)+"/subscriptions" {
			t.Error("the hub receives its Terminated")
		}
	}
}
