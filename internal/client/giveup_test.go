package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/raftpb"
)

// A racedProposal is a proposal, and its context: that has an attempt begin just when the client
// gives the proposal up.
type racedProposal struct {
	context.Context
	cancel context.CancelFunc
	// waits: a goroutine waits for the result. Otherwise a callback gets it.
	waits    bool
	attempts int
	// begun is closed when the first attempt is about to be sent.
	begun chan struct{}
	spins atomic.Int64
	// delay is how much later than the client the attempt goes on, in about a nanosecond.
	delay int
	err   error
}

func newRacedProposal(rng *rand.Rand) *racedProposal {
	p := &racedProposal{
		waits: rng.IntN(3) == 0, delay: rng.IntN(300),
		begun: make(chan struct{}),
	}
	p.Context, p.cancel = context.WithCancel(context.Background())
	return p
}

// Deadline is called for each attempt, right before it is sent: the first by the proposer, others
// by the worker.
func (p *racedProposal) Deadline() (time.Time, bool) {
	if p.attempts++; p.attempts == 1 {
		close(p.begun)
	} else {
		p.cancel()
		p.delay *= 400 // the goroutine that waits has to wake up
	}
	for range p.delay {
		p.spins.Load()
	}
	return time.Time{}, false
}

// propose returns when the proposal has ended.
func (p *racedProposal) propose(client *Client, command string) {
	if p.waits {
		_, p.err = client.Propose(p, []byte(command))
		return
	}
	over := make(chan error, 1)
	p.err = client.ProposeAsync(p, []byte(command), func(_ machine.Result, err error) {
		over <- err
	})
	if p.err == nil {
		p.err = <-over
	}
}

// A proposal that a member has accepted is never reported as "not applied", however and whenever it
// is canceled.
func TestACanceledProposalThatWasAcceptedIsUnknown(t *testing.T) {
	sampletest.SkipIfQuick(t)
	seed := uint64(time.Now().UnixNano())
	rng := rand.New(rand.NewPCG(seed, 0))
	f := actortest.NewFixture(t)
	f.Scheduler.Trace = nil
	var rejectsNext, isAccepted bool
	f.NewStub(1, func(c *request.Request) *request.Reply {
		switch frame, _ := session.Decode(c.Payload); {
		case string(frame.Data) != "raced":
		case rejectsNext:
			rejectsNext = false
			return rejects(raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
		default:
			isAccepted = true
		}
		return actortest.Applied
	})
	for round := range sampletest.Rounds(t, 10_000) {
		client := clientOf(f, Config{NoSession: rng.IntN(2) == 0}, 1)
		f.Proposes(context.Background(), client, "opens the session")
		f.Run()

		p := newRacedProposal(rng)
		how := actortest.Pick(rng, "Close", "its context", "its context, at the second attempt")
		rejectsNext, isAccepted = how == "its context, at the second attempt", false
		var hasEnded atomic.Bool
		go func() {
			defer hasEnded.Store(true)
			p.propose(client, "raced")
		}()
		switch <-p.begun; how {
		case "Close":
			client.Close()
		case "its context":
			p.cancel()
		}
		for ; !hasEnded.Load(); runtime.Gosched() {
			f.Clock.Advance(clientTick)
			f.Run()
		}
		client.Close()
		f.Run()
		if errors.Is(p.err, raftpb.ErrNotApplied) && isAccepted {
			t.Errorf("seed %d, round %d: the proposal was accepted, and ended by %s with %v",
				seed, round, how, p.err)
		}
	}
}

// A slowLink calls a function while an attempt leaves.
type slowLink struct {
	*actortest.Inbox
	onAttempt func()
}

func (l slowLink) SendUserMessage(_ *actor.PID, message any) {
	if _, ok := message.(*request.Request); ok {
		l.onAttempt()
	}
}

func TestAProposalThatEndsWhileItsAttemptLeavesIsUnknown(t *testing.T) {
	f := actortest.NewFixture(t)
	var client *Client
	f.PIDs[1], _ = f.System.ProcessRegistry.Add(slowLink{actortest.NewInbox(f.System), func() {
		client.Close()
		f.Run()
	}}, actorname.MemberName("g", 1))
	client = clientOf(f, Config{NoSession: true}, 1)
	if got := f.Proposes(t.Context(), client, "x"); !errors.Is(got.Err, raftpb.ErrUnknown) {
		t.Errorf("got %v, want ErrUnknown", got.Err)
	}
}
