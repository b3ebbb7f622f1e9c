package client

import (
	"fmt"
	"testing"

	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/session"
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

// idleClient returns a client without members, for the tests of its parts.
func idleClient(t *testing.T) *Client {
	client := clientOf(actortest.NewFixture(t), Config{})
	t.Cleanup(client.Close)
	return client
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
