package actortest

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// A stub stands for a member: it keeps the calls that it gets, and does what a test has it do.
type stub struct {
	f        *Fixture
	pid      *actor.PID
	Requests []*request.Request
	// Frames are the payloads of calls, parsed, as they were.
	Frames []session.Command
	// Answer says what a call is answered with; nil leaves it unanswered. Unset: everything
	// succeeds.
	Answer func(c *request.Request) *request.Reply
}

// NewStub spawns a stub, as the actor of that member.
func (f *Fixture) NewStub(id node.ID, answer func(c *request.Request) *request.Reply) *stub {
	f.Helper()
	s := &stub{f: f, Answer: answer}
	props := actor.PropsFromFunc(s.receive, actor.WithMailbox(f.Scheduler.New(mailbox.Options{})))
	pid, err := f.System.Root.SpawnNamed(props, actorname.MemberName("g", id))
	if err != nil {
		f.Fatal(err)
	}
	s.pid, f.PIDs[id] = pid, pid
	return s
}

func (s *stub) receive(ctx actor.Context) {
	batch, ok := ctx.Message().(*mailbox.Batch)
	if !ok {
		return
	}
	var requests []*request.Request
	for _, m := range batch.Requests {
		if c, ok := m.(*request.Request); ok && c.Burst() != nil {
			requests = append(requests, c.Split()...)
		} else if ok {
			requests = append(requests, c)
		}
	}
	for _, c := range requests {
		if c.Answered.Load() {
			continue
		}
		s.Requests = append(s.Requests, c)
		f, _ := session.Decode(c.Payload)
		s.Frames = append(s.Frames, f)
		r := &request.Reply{Index: node.Index(1000 + len(s.Requests)), Term: 1, Result: f.Data}
		if s.Answer != nil {
			r = s.Answer(c)
		}
		if r != nil {
			c.Answer(s.f.System, *r)
		}
	}
}

// Proposals are the frames of commands that came.
func (s *stub) Proposals() (frames []session.Command) {
	for i, c := range s.Requests {
		if c.Kind == request.Propose {
			frames = append(frames, s.Frames[i])
		}
	}
	return frames
}

// Count is how many calls of a kind came.
func (s *stub) Count(kind request.Kind) (n int) {
	for _, c := range s.Requests {
		if c.Kind == kind {
			n++
		}
	}
	return n
}

// Applied is a stub's reply to a command that has succeeded.
var Applied = &request.Reply{Index: 7, Term: 3, Result: []byte("done")}
