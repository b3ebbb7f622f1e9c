package client

import (
	"fmt"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// clientOf makes a client of members, whose worker the fixture runs.
func clientOf(f *actortest.Fixture, cfg Config, ids ...node.ID) *Client {
	for _, id := range ids {
		cfg.Members = append(cfg.Members, f.PID(id))
	}
	cfg.Timer, cfg.Scheduler, cfg.Seed = f.Clock, f.Scheduler, f.Seed
	return newClient(f.System, cfg)
}

// newList returns a list whose client makes no attempts by itself.
func newList(t *testing.T, countMax, bytesMax int, hasSessions bool) *requestList {
	f := actortest.NewFixture(t)
	f.NewStub(1, nil)
	c := clientOf(f, Config{}, 1)
	t.Cleanup(c.Close)
	return &requestList{
		client: c, countMax: countMax, bytesMax: bytesMax, hasSessions: hasSessions,
		nextSequence: 1,
	}
}

// mustAdd adds a command with a callback to a list that no other goroutine uses.
func mustAdd(t *testing.T, l *requestList, isOrdered bool) *clientRequest {
	t.Helper()
	o := newRequest(l, request.Propose,
		Call{Context: t.Context(), Done: func(machine.Result, error) {}})
	o.isOrdered = isOrdered
	if err := l.add(o); err != nil {
		t.Fatalf("request %d: %v", l.nextSequence, err)
	}
	return o
}

func rejects(code raftpb.Code, outcome raftpb.Outcome) *request.Reply {
	return &request.Reply{Rejected: &raftpb.Rejected{
		Code: code, Outcome: outcome, Detail: "by the test",
	}}
}

// script answers proposals one after the other, the last answer for ever, and all others with
// success. The name of a session is how many have been opened.
func script(answers ...*request.Reply) func(*request.Request) *request.Reply {
	sessions, attempts := node.Index(0), 0
	return func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			sessions++
			return &request.Reply{Index: sessions}
		}
		attempts++
		return answers[min(attempts, len(answers))-1]
	}
}

func places(frames []session.Command) (all []string) {
	for _, f := range frames {
		all = append(all, fmt.Sprintf("%d/%d", f.Session, f.Sequence))
	}
	return all
}
