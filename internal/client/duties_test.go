package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A dutifulSubscriber does what docs/reference/streams.md asks of a subscriber at one member that
// keeps running, and nothing else. The test's goroutine runs it.
type dutifulSubscriber struct {
	system       *actor.ActorSystem
	self, member *actor.PID
	mailbox      []actor.MessageEnvelope

	last       uint64 // the index of the last handled command
	isStarted  bool
	commands   []string
	subscribes int
}

func (s *dutifulSubscriber) subscribe() {
	s.isStarted = false
	s.subscribes++
	s.system.Root.RequestWithCustomSender(s.member, &raftpb.Subscribe{FromIndex: s.last + 1},
		s.self)
}

// receive handles a message, and reports whether it has ended the subscriber's silence.
func (s *dutifulSubscriber) receive(e actor.MessageEnvelope) bool {
	switch m := e.Message.(type) {
	case *actor.Touch: // Proto.Actor does this for an actor
		s.system.Root.Send(e.Sender, &actor.Touched{Who: s.self})
	case *raftpb.SubscriptionStarted:
		s.isStarted = true
		return true
	case *raftpb.Applied:
		switch {
		case !s.isStarted, m.Index <= s.last:
		case m.PreviousIndex != s.last:
			s.subscribe()
		default:
			s.last, s.commands = m.Index, append(s.commands, string(m.Command))
			return true
		}
	}
	return false
}

// Each lost message may cost one Subscribe, although up to 1,024 commands are in flight after it.
func TestTheDocumentedDutiesSurviveLostMessages(t *testing.T) {
	const count, lossesMax = 2500, 20
	f := actortest.NewScattered(t, 1)
	f.SpawnFounders()
	f.Elect()
	var want []string
	for k := range count {
		want = append(want, fmt.Sprint(k))
	}
	f.Apply(1, want...)

	// Besides random messages, the first message of each kind and the last command are lost.
	rng, losses, wasLost := rand.New(rand.NewPCG(1, 2)), 0, map[string]bool{}
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		kind := string(p.Kind)
		m, isApplied := p.Message().(*raftpb.Applied)
		if isApplied && string(m.Command) == want[count-1] {
			kind = "the last command"
		}
		if wasLost[kind] && (losses >= lossesMax || rng.IntN(200) != 0) {
			return 1
		}
		wasLost[kind] = true
		losses++
		return 0
	}

	s := &dutifulSubscriber{system: f.System, member: f.PID(1)}
	self, remove := delivery.Callback(func(message any, sender *actor.PID) {
		s.mailbox = append(s.mailbox, actor.MessageEnvelope{Message: message, Sender: sender})
	}).Register(f.System, "dutiful")
	defer remove()
	s.self = self
	s.subscribe()
	for silence := 0; len(s.commands) < count; silence++ {
		f.Settle()
		mailbox := s.mailbox
		s.mailbox = nil
		for _, e := range mailbox {
			if s.receive(e) {
				silence = 0
			}
		}
		if silence == 3 { // round trips, which stand for the timeout
			silence = 0
			s.subscribe()
		}
		if s.subscribes > 1+losses {
			t.Fatalf("got %d Subscribe messages after %d losses", s.subscribes, losses)
		}
	}
	if !slices.Equal(s.commands, want) {
		t.Error("the subscriber has not handled each command once and in order")
	}
	t.Logf("%d Subscribe messages after %d losses of %v", s.subscribes, losses, wasLost)
	f.Stop(1)
}
