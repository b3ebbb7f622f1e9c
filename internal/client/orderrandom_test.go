package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An orderRun has one client, whose attempts are delayed, repeated, rejected and sent to any
// member. Meanwhile leaders change, sessions are evicted, and the client gives commands up.
type orderRun struct {
	f      *actortest.Fixture
	random *rand.Rand
	client *Client

	commands []*orderedCommand
	// calledBack has the commands that were not canceled, in the order of their callbacks.
	calledBack []string
	// delayed has the deliveries that are due at each tick.
	delayed       map[int][]func()
	now, attempts int
	isCalm        bool
}

type orderedCommand struct {
	actortest.Promise
	text                   string
	cancel                 context.CancelFunc
	isCanceled, isTooLarge bool
}

func TestCommandsKeepTheirOrderWhateverHappensToTheirAttempts(t *testing.T) {
	for seed := range sampletest.Rounds(t, 200) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := newOrderRun(t, uint64(seed))
			for range 60 {
				r.propose(r.random.IntN(5))
				r.disturb()
				r.tick()
			}
			r.isCalm = true
			isOpen := func(c *orderedCommand) bool { return c.Ended == 0 }
			for len(r.delayed) > 0 || slices.ContainsFunc(r.commands, isOpen) {
				if r.tick(); r.now > 1000 {
					t.Fatal("a command has no outcome")
				}
			}
			r.check()
		})
	}
}

func newOrderRun(t *testing.T, seed uint64) *orderRun {
	f := actortest.NewFixture(t, 1, 2, 3)
	r := &orderRun{f: f, random: rand.New(rand.NewPCG(seed, 1)), delayed: map[int][]func(){}}
	sessionsMax, uncommittedBytesMax := actortest.Pick(r.random, 0, 2),
		actortest.Pick(r.random, 0, 200)
	f.Scheduler.Trace, f.Configure = nil, func(c *config.Config) {
		c.CommandBytesMax, c.SnapshotEntries = 60, 40
		c.SessionsMax, c.UncommittedBytesMax = sessionsMax, uncommittedBytesMax
	}
	f.SpawnFounders()
	f.Elect()
	r.client = clientOfStub(f, Config{}, r.relay)
	return r
}

func (r *orderRun) anyMember() node.ID { return node.ID(1 + r.random.IntN(3)) }

func (r *orderRun) relay(c *request.Request) *request.Reply {
	r.attempts++
	deliver := func() { r.f.System.Root.Send(r.f.PIDs[r.anyMember()], c) }
	due := r.now + 1 + r.random.IntN(25)
	switch k := r.random.IntN(40); {
	case r.isCalm:
		r.f.System.Root.Send(r.f.PIDs[1], c)
	case k < 2:
		r.delayed[due] = append(r.delayed[due], deliver)
	case k == 2: // the connection ends, and the attempt arrives nevertheless
		r.delayed[due] = append(r.delayed[due], func() { r.f.Ask(r.anyMember(), c.ToMessage()) })
		return rejects(raftpb.Code_UNREACHABLE, raftpb.Outcome_UNKNOWN)
	case k == 3:
		return rejects(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
	default:
		deliver()
	}
	return nil
}

func (r *orderRun) propose(count int) {
	for range count {
		c := &orderedCommand{text: fmt.Sprintf("%04d", len(r.commands))}
		if c.isTooLarge = r.random.IntN(15) == 0; c.isTooLarge {
			c.text += strings.Repeat("x", 80)
		}
		ctx, cancel := context.WithCancel(r.f.Context())
		c.cancel, r.commands = cancel, append(r.commands, c)
		if err := r.client.ProposeAsync(ctx, []byte(c.text), func(_ machine.Result, err error) {
			if c.Ended, c.Err = c.Ended+1, err; !c.isCanceled {
				r.calledBack = append(r.calledBack, c.text)
			}
		}); err != nil {
			r.f.Fatal(err)
		}
	}
}

func (r *orderRun) disturb() {
	for _, c := range r.commands {
		if c.Ended == 0 && r.random.IntN(40) == 0 {
			c.isCanceled = true
			c.cancel()
		}
	}
	switch id := r.anyMember(); r.random.IntN(30) {
	case 0:
		r.f.Stop(id)
		r.f.Spawn(id, &actortest.Journal{})
	case 1, 2:
		r.f.Ask(id, &raftpb.TransferLeadership{Target: uint64(id)})
	case 3, 4, 5:
		r.f.Ask(id, &raftpb.OpenSession{})
		r.f.Ask(id, &raftpb.OpenSession{})
	}
}

func (r *orderRun) tick() {
	r.now++
	for _, deliver := range r.delayed[r.now] {
		deliver()
	}
	delete(r.delayed, r.now)
	r.f.Pass(1)
}

func (r *orderRun) check() {
	f := r.f
	applied := f.CommandsOf(f.Elect())
	if !slices.IsSorted(applied) || len(slices.Compact(slices.Clone(applied))) != len(applied) {
		f.Errorf("got the commands %q, want each once and in order", applied)
	}
	if !slices.IsSorted(r.calledBack) {
		f.Errorf("got the callbacks %q, want them in order", r.calledBack)
	}
	for _, c := range r.commands {
		isApplied := slices.Contains(applied, c.text)
		mayFail := c.isCanceled || c.isTooLarge || errors.Is(c.Err, raftpb.ErrSessionExpired)
		if c.Ended != 1 || c.Err == nil && !isApplied || c.Err != nil && !mayFail ||
			errors.Is(c.Err, raftpb.ErrNotApplied) && isApplied {
			f.Errorf("command %s: got %d ends with %v, applied: %v",
				c.text, c.Ended, c.Err, isApplied)
		}
	}
	if r.attempts > 20*len(r.commands) {
		f.Errorf("got %d attempts for %d commands", r.attempts, len(r.commands))
	}
}
