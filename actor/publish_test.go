package raft

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
)

func TestThousandsOfSubscribersEachGetEverything(t *testing.T) {
	f := newFixture(t, 1)
	f.scheduler.Trace = nil
	f.spawnFounders()
	f.elect()
	f.apply(1, letters(10)...)
	var all []*commandStream
	for i := range uint64(5000) {
		s := newStream(t, f.ask(1, &Subscribe{FromIndex: 1, Credit: 1 + i%40}))
		s.credit = 1 + i%40
		all = append(all, s)
	}
	f.apply(1, letters(10)...)
	for _, s := range all {
		s.grant(f, 1, 20+s.credit%3)
	}
	f.apply(1, letters(3)...)
	for i, s := range all {
		s.grant(f, 1, 23)
		if i%1000 == 0 {
			f.settle()
		}
	}
	f.settle()
	want := slices.Concat(letters(10), letters(10), letters(3))
	for _, s := range all {
		s.expect(want...)
	}
	if n := f.status(1).Subscribers; n != 5000 {
		t.Errorf("%d subscribers in the status, want 5000", n)
	}
	f.stop(1)
	for _, s := range all {
		s.expectEnd(SubscriptionEnded_STOPPED, s.previous+1)
	}
}

// order notes to whom Applied are given, in order.
type order struct {
	pid  *actor.PID
	name string
	to   *[]string
}

func (f *fixture) newOrder(name string, to *[]string) *order {
	o := &order{name: name, to: to}
	o.pid, _ = f.system.ProcessRegistry.Add(o, name)
	return o
}

func (o *order) SendUserMessage(_ *actor.PID, message any) {
	if _, ok := actor.UnwrapEnvelopeMessage(message).(*Applied); ok {
		*o.to = append(*o.to, o.name)
	}
}
func (*order) SendSystemMessage(*actor.PID, any) {}
func (*order) Stop(*actor.PID)                   {}

// Some replay a long log, each from another place, while others are up to date and new commands keep coming: everybody
// gets a chunk in turn.
func TestThoseWhoReplayAndThoseUpToDateTakeTurns(t *testing.T) {
	const old, size, perChunk = 60, 1 << 18, 4
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.UnappliedBytesMax = 1 << 30 }
	f.spawnFounders()
	f.elect()
	first := Index(0)
	for range old {
		if at := f.apply(1, string(make([]byte, size))); first == 0 {
			first = Index(at.Index)
		}
	}
	var given []string
	for i := range 20 {
		live := f.newOrder(fmt.Sprint("live", i), &given)
		f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: live.pid, Credit: 1 << 20})
	}
	f.settle()
	// Their places differ by more than a chunk.
	for i, behind := range []Index{0, 2 * perChunk, 4 * perChunk} {
		laggard := f.newOrder(fmt.Sprint("laggard", i), &given)
		f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: laggard.pid, FromIndex: uint64(first + behind), Credit: 1 << 20})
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
		f.propose(1, "new")
		for range 5 { // fewer turns than one chunk needs, so that a subscriber always lacks something
			if f.scheduler.Len() > 0 {
				f.scheduler.Step(0)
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
	f.settle()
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
	f := newFixture(t, 1)
	f.scheduler.Trace = nil
	f.spawnFounders()
	f.elect()
	f.applyMany(1, commands)
	most, total := 0, 0
	var all []*commandStream
	for range subscribers {
		s := newStream(t, f.ask(1, &Subscribe{FromIndex: 1, Credit: commands}))
		s.credit = commands
		all = append(all, s)
	}
	f.scheduler.Trace = func(self *actor.PID, message any) {
		now := 0
		for _, s := range all {
			now += len(s.in.all())
		}
		most, total = max(most, now-total), now
	}
	f.settle()
	for _, s := range all {
		if s.take(); len(s.commands) != commands {
			t.Fatalf("%d commands, want %d", len(s.commands), commands)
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
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	leader := f.elect()
	late := f.others(leader)[0]
	f.apply(leader, "a")
	f.pass(3)
	s := f.subscribeFor(late, 1, 1)
	s.expect("a")
	f.network.isolate(late, f.others(late)...)
	f.apply(leader, "b", "c")
	at := done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	f.network.heal()
	f.until("the snapshot", func() bool { return len(events[*SnapshotRestored](f)) > 0 })
	f.settle()
	s.expectEnd(SubscriptionEnded_SNAPSHOT, at.Index+1)
	if n := f.status(late).Subscribers; n != 0 {
		t.Errorf("%d subscribers, want none", n)
	}
}

// Who waits for credit while the log is compacted hears of it when it has some.
func TestACompactionPastASubscriberWithoutCreditIsNoGap(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RetainEntries = 1 }
	f.spawnFounders()
	f.elect()
	f.apply(1, "a")
	s := f.subscribeFor(1, 1, 1)
	s.expect("a")
	f.apply(1, "b", "c", "d")
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	s.grant(f, 1, 10)
	f.settle()
	s.expect("a")
	first := f.status(1).FirstIndex
	s.expectEnd(SubscriptionEnded_SNAPSHOT, first)
	again := f.subscribe(1, first)
	again.expect("d")
}

// A member that stops tells everybody where to go on; when it is back, or at another member, that is where it goes on.
func TestAStreamGoesOnWhereItEnded(t *testing.T) {
	f, leader := newGroup(t)
	f.apply(leader, letters(6)...)
	streams := []*commandStream{f.subscribe(leader, 1), f.subscribeFor(leader, 1, 2)}
	f.stop(leader)
	f.until("a new leader", func() bool { return f.leader() != 0 })
	f.apply(f.leader(), "g")
	f.spawn(leader, &journal{})
	f.elect()
	for _, s := range streams {
		s.expectEnd(SubscriptionEnded_STOPPED, s.previous+1)
		for _, id := range f.others(0) {
			again := f.subscribe(id, s.ended.ResumeIndex)
			if got := append(slices.Clone(s.commands), again.commands...); !slices.Equal(got, letters(7)) {
				t.Errorf("at member %d it goes on with %q after %q", id, again.commands, s.commands)
			}
			if len(again.indices) > 0 && len(s.indices) > 0 && again.indices[0] <= s.indices[len(s.indices)-1] {
				t.Errorf("at member %d it goes on at %d after %d", id, again.indices[0], s.previous)
			}
		}
	}
}

// Nothing wakes the hub of a member that has no subscribers any more.
func TestTheHubSleepsWithoutSubscribers(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	s := f.subscribe(1, 0)
	f.apply(1, "a")
	f.system.Root.Send(f.pids[1], &Unsubscribe{Subscriber: s.in.pid})
	f.apply(1, "b")
	turns := 0
	f.scheduler.Trace = func(self *actor.PID, message any) {
		if self.Id == Name("g", 1)+"/subscriptions" {
			turns++
		}
	}
	f.apply(1, letters(10)...)
	f.clock.Jump(time.Minute)
	f.settle()
	if turns > 0 {
		t.Errorf("%d turns without subscribers", turns)
	}
}

// A subscriber that subscribes while the member stops gets a reply, too.
func TestStoppingAnswersThoseWhoHaveJustSubscribed(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	f.held[Name("g", 1)+"/subscriptions"] = true
	s := f.subscribe(1, 7)
	f.system.Root.Stop(f.pids[1])
	f.settle() // the hub handles Stopping first
	clear(f.held)
	f.settle()
	f.expectGone(1)
	s.expectEnd(SubscriptionEnded_STOPPED, 7)
}

// The end of an actor may be told when another one has its name already, and has subscribed.
func TestALateWordOfAnEndIsNotOfANamesake(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	got := 0
	subscriber := f.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*Applied); ok {
			got++
		}
	}, actor.WithMailbox(f.scheduler.NewSingleLane())))
	f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: subscriber})
	f.settle()
	hub := actor.NewPID(f.system.Address(), Name("g", 1)+"/subscriptions")
	process, _ := f.system.ProcessRegistry.Get(hub)
	process.SendSystemMessage(hub, &actor.Terminated{Who: subscriber})
	f.settle()
	f.apply(1, "a")
	if got != 1 {
		t.Errorf("the namesake got %d commands, want 1", got)
	}
}

// Who has left is not watched any more.
func TestAFormerSubscriberIsNotWatched(t *testing.T) {
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	subscriber := f.system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}, actor.WithMailbox(f.scheduler.NewSingleLane())))
	f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: subscriber})
	f.settle()
	f.system.Root.Send(f.pids[1], &Unsubscribe{Subscriber: subscriber})
	f.settle()
	f.held[Name("g", 1)+"/subscriptions"] = true
	f.system.Root.Stop(subscriber)
	f.settle()
	for _, pid := range f.scheduler.Runnable() {
		if pid.Id == Name("g", 1)+"/subscriptions" {
			t.Error("the hub receives its Terminated")
		}
	}
}
