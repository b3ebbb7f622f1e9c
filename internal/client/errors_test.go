package client

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// An unknown outcome counts as ErrUnknown: a later version may have more outcomes.
func TestEveryErrorOfARequestMatchesOneOutcome(t *testing.T) {
	for outcome := range raftpb.Outcome(5) {
		err := (&raftpb.Rejected{Code: raftpb.Code_DEADLINE, Outcome: outcome}).Err()
		if not, unknown := errors.Is(err, raftpb.ErrNotApplied), errors.Is(err,
			raftpb.ErrUnknown); not == unknown || not != (outcome == raftpb.Outcome_NOT_APPLIED) {
			t.Errorf("%v: not applied is %v, unknown is %v", outcome, not, unknown)
		}
	}
}

func TestAClientWithoutRoomSaysSo(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, func(*request.Request) *request.Reply { return nil })
	c := clientOf(f, Config{InFlightMax: 1}, 1)
	defer c.Close()
	f.Proposes(context.Background(), c, "first")
	err := c.TryProposeAsync(context.Background(), nil, nil)
	if !errors.Is(err, raftpb.ErrOverloaded) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v", err)
	}
	want := "raft: proposing: raft: not applied: raft: OVERLOADED: InFlightMax or " +
		"InFlightBytesMax reached (1 commands, 67108864 bytes): wait for earlier results"
	if err.Error() != want {
		t.Errorf("got  %q\nwant %q", err, want)
	}
}

func TestAMemberThatIsNobodyIsAnError(t *testing.T) {
	client := New(actortest.QuietSystem(), nil, nil)
	defer client.Close()
	for name, ask := range map[string]func() error{
		"propose": func() error { _, err := client.Propose(context.Background(), nil); return err },
		"ready":   func() error { _, err := client.Ready(context.Background(), nil); return err },
		"status":  func() error { _, err := client.Status(context.Background(), nil); return err },
	} {
		t.Run(name, func(t *testing.T) {
			if err := ask(); !errors.Is(err, raftpb.ErrNotApplied) ||
				strings.Contains(err.Error(), "%!") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestTheStatusOfAMemberThatIsGoneIsAnError(t *testing.T) {
	system := actortest.QuietSystem()
	client := New(system)
	defer client.Close()
	_, err := client.Status(context.Background(), actor.NewPID(system.Address(), "missing"))
	if !errors.Is(err, raftpb.ErrStopped) || !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v", err)
	}
}

// A command that waits for a session has had no answer yet when the opening fails.
func TestARequestThatWasNeverAnsweredSaysWhyItFails(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, func(*request.Request) *request.Reply { return nil })
	c := clientOf(f, Config{}, 1)
	defer c.Close()
	a := f.Proposes(context.Background(), c, "first")
	f.Run()
	opening := c.worker.sessionRequest
	opening.lastRejection = rejects(raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED).Rejected
	opening.fail(nil)
	f.Run()
	if a.Ended != 1 || !errors.Is(a.Err, raftpb.ErrNotApplied) ||
		!errors.Is(a.Err, raftpb.ErrInvalid) {
		t.Errorf("ended %d times: %v", a.Ended, a.Err)
	}
}

// A client tries all members in turn, also the founder that the others wait for.
func TestAMissingFounderDoesNotHideTheReason(t *testing.T) {
	for _, code := range []raftpb.Code{raftpb.Code_UNREACHABLE, raftpb.Code_STOPPED} {
		f := actortest.NewFixture(t)
		waiting := rejects(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
		waiting.Rejected.Reason = raftpb.Rejected_NOT_FOUNDED
		f.NewStub(1, func(*request.Request) *request.Reply { return waiting })
		missing := f.NewStub(2, func(*request.Request) *request.Reply {
			return rejects(code, raftpb.Outcome_NOT_APPLIED)
		})
		c := clientOf(f, Config{}, 1, 2)
		f.Proposes(context.Background(), c, "first")
		f.Until("attempts at the missing founder", func() bool {
			return missing.Count(request.OpenSession) > 0
		})
		for range 200 {
			f.Pass(1)
			if last := c.worker.sessionRequest.lastRejection; last.Code !=
				raftpb.Code_NOT_LEADER {
				t.Fatalf("got %v, want %v", last, waiting.Rejected)
			}
		}
		c.Close()
	}
}
