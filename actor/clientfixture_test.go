package raft

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/mailbox"
)

// client makes a client of members, whose worker the fixture runs.
func (f *fixture) client(cfg ClientConfig, ids ...ID) *Client {
	for _, id := range ids {
		cfg.Members = append(cfg.Members, f.pid(id))
	}
	cfg.timer, cfg.scheduler, cfg.seed = f.clock, f.scheduler, f.seed
	return newClient(f.system, cfg)
}

// pid returns a member's PID as it arrives from another system, without a cached process.
func (f *fixture) pid(id ID) *actor.PID {
	if f.remoting == nil {
		return f.pids[id]
	}
	return copied(f.pids[id])
}

// A promise is an asynchronous proposal and its result.
type promise struct {
	ended  int
	result Result
	err    error
}

// proposes proposes a command of that text.
func (f *fixture) proposes(ctx context.Context, c *Client, command string) *promise {
	f.Helper()
	a := &promise{}
	err := c.ProposeAsync(ctx, []byte(command), func(r Result, err error) {
		a.ended++
		a.result, a.err = r, err
	})
	if err != nil {
		f.Fatalf("proposing %q: %v", command, err)
	}
	return a
}

// end waits for the end of a proposal.
func (f *fixture) end(a *promise) *promise {
	f.Helper()
	f.until("the end of a proposal", func() bool { return a.ended > 0 })
	f.pass(50) // does it end again?
	if a.ended != 1 {
		f.Fatalf("a proposal has ended %d times", a.ended)
	}
	return a
}

// A stub stands for a member: it keeps the calls that it gets, and does what a test has it do.
type stub struct {
	f        *fixture
	pid      *actor.PID
	requests []*request.Request
	// frames are the payloads of calls, parsed, as they were.
	frames []session.Command
	// answer says what a call is answered with; nil leaves it unanswered. Unset: everything
	// succeeds.
	answer func(c *request.Request) *request.Reply
}

// newStub spawns a stub, as the actor of that member.
func (f *fixture) newStub(id ID, answer func(c *request.Request) *request.Reply) *stub {
	f.Helper()
	s := &stub{f: f, answer: answer}
	props := actor.PropsFromFunc(s.receive, actor.WithMailbox(f.scheduler.New(mailbox.Options{})))
	pid, err := f.system.Root.SpawnNamed(props, Name("g", id))
	if err != nil {
		f.Fatal(err)
	}
	s.pid, f.pids[id] = pid, pid
	return s
}

func (s *stub) receive(ctx actor.Context) {
	batch, ok := ctx.Message().(*mailbox.Batch)
	if !ok {
		return
	}
	for _, m := range batch.Requests {
		c, ok := m.(*request.Request)
		if !ok || c.Answered.Load() {
			continue
		}
		s.requests = append(s.requests, c)
		f, _ := session.Decode(c.Payload)
		s.frames = append(s.frames, f)
		r := &request.Reply{Index: Index(1000 + len(s.requests)), Term: 1, Result: f.Data}
		if s.answer != nil {
			r = s.answer(c)
		}
		if r != nil {
			c.Answer(s.f.system, *r)
		}
	}
}

// proposals are the frames of commands that came.
func (s *stub) proposals() (frames []session.Command) {
	for i, c := range s.requests {
		if c.Kind == request.Propose {
			frames = append(frames, s.frames[i])
		}
	}
	return frames
}

// count is how many calls of a kind came.
func (s *stub) count(kind request.Kind) (n int) {
	for _, c := range s.requests {
		if c.Kind == kind {
			n++
		}
	}
	return n
}

func rejects(code Code, outcome Outcome) *request.Reply {
	return &request.Reply{Rejected: &Rejected{Code: code, Outcome: outcome, Detail: "by the test"}}
}

// script answers proposals one after the other, the last answer for ever, and all others with
// success. The name of a session is how many have been opened.
func script(answers ...*request.Reply) func(*request.Request) *request.Reply {
	sessions, attempts := Index(0), 0
	return func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			sessions++
			return &request.Reply{Index: sessions}
		}
		attempts++
		return answers[min(attempts, len(answers))-1]
	}
}

var applied = &request.Reply{Index: 7, Term: 3, Result: []byte("done")}

func places(frames []session.Command) (all []string) {
	for _, f := range frames {
		all = append(all, fmt.Sprintf("%d/%d", f.Session, f.Sequence))
	}
	return all
}

// await waits for what another goroutine brings about.
func await(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	for deadline := time.Now().Add(hangTimeout); !holds(); runtime.Gosched() {
		if time.Now().After(deadline) {
			tb.Fatalf("after %v still not: %s", hangTimeout, what)
		}
	}
}
