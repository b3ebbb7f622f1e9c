package client

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// subscribeAway subscribes in the fixture's own system.
func subscribeAway(f *actortest.Fixture, id node.ID, m *raftpb.Subscribe) *actortest.CommandStream {
	f.Helper()
	in := actortest.NewInbox(f.System)
	s := actortest.NewStream(f, in)
	if m.Credit != 0 {
		s.Credit = m.Credit
	}
	f.System.Root.RequestWithCustomSender(f.PID(id), m, in.PID)
	f.Settle()
	s.Take()
	return s
}

func subscribersOf(f *actortest.Fixture, id node.ID) uint64 { return f.Status(id).Subscribers }

func TestASubscriberInAnotherSystem(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	f.Apply(leader, "a", "b", "c")
	follower := f.Others(leader)[0]
	f.Pass(3)
	s := subscribeAway(f, follower, &raftpb.Subscribe{FromIndex: 1, Credit: 2})
	s.Expect("a", "b")
	s.GrantAway(f, follower, &raftpb.GrantCredit{UpTo: 4})
	f.Apply(leader, "d", "e")
	f.Pass(3)
	s.Expect("a", "b", "c", "d")
	f.System.Root.Send(f.PID(follower), &raftpb.Unsubscribe{Subscriber: s.In.PID})
	f.Settle()
	s.ExpectEnd(raftpb.SubscriptionEnded_UNSUBSCRIBED, s.Previous+1)
	if n := subscribersOf(f, follower); n != 0 {
		t.Errorf("there are %d subscribers left", n)
	}
}

// A lost message is detected, because the next one does not follow the last.
func TestASubscriberInAnotherSystemSeesWhatIsMissing(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	in := actortest.NewInbox(f.System)
	f.System.Root.RequestWithCustomSender(f.PID(leader), &raftpb.Subscribe{}, in.PID)
	f.Settle()
	var lost uint64
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		if m, ok := p.Message().(*raftpb.Applied); ok && m.Number == 2 {
			lost = m.Index
			return 0
		}
		return 1
	}
	f.Apply(leader, "a", "b", "c")
	got := in.All()
	if len(got) != 3 {
		t.Fatalf("got %v", got)
	}
	a, c := got[1].(*raftpb.Applied), got[2].(*raftpb.Applied)
	if lost == 0 || c.PreviousIndex != lost || c.PreviousIndex == a.Index || c.Number != 3 {
		t.Errorf("got %v after %v, and %d was lost", c, a, lost)
	}
}

func TestOnlyItsOwnCreditStopsASubscriber(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const size, each = 512 << 10, 512<<10 + 64
	f := actortest.NewScattered(t, 1)
	f.SpawnFounders()
	f.Elect()
	const count = 80
	for k := range count {
		f.Apply(1, string(bytes.Repeat([]byte{byte(k)}, size)))
	}

	s := subscribeAway(f, 1, &raftpb.Subscribe{FromIndex: 1})
	got := func(want int) {
		t.Helper()
		s.Take()
		if len(s.Commands) != want {
			t.Fatalf("%d commands came, want %d", len(s.Commands), want)
		}
	}
	got(count)

	// Who counts is held to what it has said.
	s = subscribeAway(f, 1, &raftpb.Subscribe{FromIndex: 1, CreditBytes: 3 * each})
	got(3)
	s.GrantAway(f, 1, &raftpb.GrantCredit{UpTo: 2 * request.CreditDefault})
	got(3)
	s.GrantAway(f, 1, &raftpb.GrantCredit{UpToBytes: 4 * each})
	got(4)
	s = subscribeAway(f, 1, &raftpb.Subscribe{FromIndex: 1, CreditBytes: 1}) // one is always sent
	got(1)
	s = subscribeAway(f, 1, &raftpb.Subscribe{FromIndex: 1, CreditBytes: 1 << 60})
	got(count)

	// In the same system the commands are shared, and bytes are limited where that is wanted.
	s = f.Subscribe(1, 1)
	got(count)
	s = actortest.NewStream(t, f.Ask(1, &raftpb.Subscribe{FromIndex: 1, CreditBytes: 2 * each}))
	f.Settle()
	got(2)
	f.Homes[1].Root.Send(f.PIDs[1],
		&raftpb.GrantCredit{Subscriber: s.In.PID, UpToBytes: math.MaxUint64})
	f.Settle()
	got(count)
}

// The stream of a client grants bytes as the loop goes on.
func TestAppliedFromAnotherSystemHoldsABoundedNumberOfBytes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const size = 512 << 10
	f := actortest.NewScattered(t, 1)
	f.SpawnFounders()
	f.Elect()
	const count = 40
	for k := range count {
		f.Apply(1, string(bytes.Repeat([]byte{byte(k)}, size)))
	}
	got := 0
	s := &appliedStream{client: awayClient(f, 1), next: 1, timeout: appliedTimeout}
	s.yield = func(a hooks.Applied) bool {
		command := a.Command
		if command.Data[0] != byte(got) || len(command.Data) != size {
			t.Errorf("command %d is one of %d", got, command.Data[0])
		}
		if held := len(s.messages) * size; held > creditWindowBytes+size {
			t.Errorf("%d bytes are held", held)
		}
		got++
		return got < count && !t.Failed()
	}
	doing(f, func() {
		if err := s.run(t.Context()); err != nil || got != count {
			t.Errorf("got %d commands, and %v", got, err)
		}
	})
}

// A client in another system receives every command once and in order, even if messages are lost
// and members crash.
func TestAppliedFromAnotherSystemWhileMessagesAreLost(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f, _ := actortest.NewScatteredGroup(t)
	c := awayClient(f, 1, 2, 3)
	const count = 300
	random := rand.New(rand.NewPCG(7, 7))
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		m, ok := p.Message().(*raftpb.Applied)
		switch n := random.IntN(100); {
		case !ok || n >= 4 || string(m.Command) == fmt.Sprint(count-1): // behind the last nothing shows that it is missing
			return 1
		case n < 2:
			return 0
		default:
			return 2
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var all []machine.Command
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		all, err = collect(ctx, c, 1, count)
	}()
	for k := range count {
		f.Apply(f.Leader(), fmt.Sprint(k))
		switch k {
		case 100:
			f.Crash(1)
			f.Elect()
		case 200:
			f.Revive(1)
			f.Elect()
			f.Crash(2)
			f.Elect()
		}
	}
	doing(f, func() { <-ended })
	if err != nil || len(all) != count {
		t.Fatalf("%d commands came, and %v", len(all), err)
	}
	for k, command := range all {
		if string(command.Data) != fmt.Sprint(k) {
			t.Fatalf("command %d is %s", k, command.Data)
		}
	}
}

// When the process of either side dies, nothing is left on the other.
func TestASubscriptionEndsWithEitherProcess(t *testing.T) {
	t.Run("the subscriber's", func(t *testing.T) {
		f, leader := actortest.NewScatteredGroup(t)
		subscribeAway(f, leader, &raftpb.Subscribe{})
		_, _, unsubscribe := subscribeTo(f.System, f.PID(leader), position{})
		f.Settle()
		if n := subscribersOf(f, leader); n != 2 {
			t.Fatalf("there are %d subscribers", n)
		}
		f.Remoting.Lose("client:1")
		f.Settle()
		if n := subscribersOf(f, leader); n != 0 {
			t.Errorf("there are %d subscribers left", n)
		}
		unsubscribe()
	})
	t.Run("the member's", func(t *testing.T) {
		f, leader := actortest.NewScatteredGroup(t)
		_, messages, unsubscribe := subscribeTo(f.System, f.PID(leader), position{})
		defer unsubscribe()
		f.Settle()
		if m, ok := (<-messages).(*raftpb.SubscriptionStarted); !ok || len(messages) > 0 {
			t.Fatalf("got %v", m)
		}
		f.Crash(leader)
		if len(messages) == 0 {
			t.Error("it does not hear of the end")
		}
	})
	t.Run("the member's actor", func(t *testing.T) {
		f, leader := actortest.NewScatteredGroup(t)
		s := subscribeAway(f, leader, &raftpb.Subscribe{})
		f.Stop(leader)
		s.ExpectEnd(raftpb.SubscriptionEnded_STOPPED, s.Previous+1)
	})
}

// The word that a subscriber is gone may be lost, and its place is given back nevertheless.
func TestASubscriberThatIsGoneUnheardIsFound(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	here := f.Subscribe(leader, 0)
	stays := subscribeAway(f, leader, &raftpb.Subscribe{})
	_, _, unsubscribe := subscribeTo(f.System, f.PID(leader), position{})
	f.Settle()
	f.Remoting.Silence("client:1")
	unsubscribe()
	f.Settle()
	f.Remoting.Heal()
	if n := subscribersOf(f, leader); n != 3 {
		t.Fatalf("there are %d subscribers", n)
	}
	f.Pass(int(request.ProbeInterval/actortest.Step) + 2)
	if n := subscribersOf(f, leader); n != 2 {
		t.Errorf("there are %d subscribers left, want two", n)
	}
	f.Apply(leader, "a")
	here.Expect("a")
	stays.Expect("a")
}
