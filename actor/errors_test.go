package raft

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
)

// An unknown outcome counts as ErrUnknown: a later version may have more outcomes.
func TestEveryErrorOfARequestMatchesOneOutcome(t *testing.T) {
	for outcome := range Outcome(5) {
		err := (&Rejected{Code: Code_DEADLINE, Outcome: outcome}).Err()
		if not, unknown := errors.Is(err, ErrNotApplied), errors.Is(err, ErrUnknown); not == unknown || not != (outcome == Outcome_NOT_APPLIED) {
			t.Errorf("%v: not applied is %v, unknown is %v", outcome, not, unknown)
		}
	}
}

func TestAClientWithoutRoomSaysSo(t *testing.T) {
	f := newFixture(t)
	f.newStub(1, func(*request.Request) *request.Reply { return nil })
	c := f.client(ClientConfig{InFlightMax: 1}, 1)
	defer c.Close()
	f.proposes(context.Background(), c, "first")
	err := c.TryProposeAsync(context.Background(), nil, nil)
	if !errors.Is(err, ErrOverloaded) || !errors.Is(err, ErrNotApplied) {
		t.Errorf("got %v", err)
	}
	want := "raft: proposing: raft: not applied: raft: OVERLOADED: InFlightMax or " +
		"InFlightBytesMax reached (1 commands, 67108864 bytes): wait for earlier results"
	if err.Error() != want {
		t.Errorf("got  %q\nwant %q", err, want)
	}
}

func TestAMemberThatIsNobodyIsAnError(t *testing.T) {
	client := NewClient(quietSystem(), nil, nil)
	defer client.Close()
	for name, ask := range map[string]func() error{
		"propose": func() error { _, err := client.Propose(context.Background(), nil); return err },
		"ready":   func() error { _, err := client.Ready(context.Background(), nil); return err },
		"status":  func() error { _, err := client.Status(context.Background(), nil); return err },
	} {
		t.Run(name, func(t *testing.T) {
			if err := ask(); !errors.Is(err, ErrNotApplied) || strings.Contains(err.Error(), "%!") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestTheStatusOfAMemberThatIsGoneIsAnError(t *testing.T) {
	system := quietSystem()
	client := NewClient(system)
	defer client.Close()
	_, err := client.Status(context.Background(), actor.NewPID(system.Address(), "missing"))
	if !errors.Is(err, ErrStopped) || !errors.Is(err, ErrNotApplied) {
		t.Errorf("got %v", err)
	}
}

// A command that waits for a session has had no answer yet when the opening fails.
func TestARequestThatWasNeverAnsweredSaysWhyItFails(t *testing.T) {
	f := newFixture(t)
	f.newStub(1, func(*request.Request) *request.Reply { return nil })
	c := f.client(ClientConfig{}, 1)
	defer c.Close()
	a := f.proposes(context.Background(), c, "first")
	f.run()
	opening := c.worker.sessionRequest
	opening.lastRejection.Store(rejects(Code_INVALID, Outcome_NOT_APPLIED).Rejected)
	c.worker.end(opening, nil)
	if a.ended != 1 || !errors.Is(a.err, ErrNotApplied) || !errors.Is(a.err, ErrInvalid) {
		t.Errorf("ended %d times: %v", a.ended, a.err)
	}
}

// A client tries all members in turn, also the founder that the others wait for.
func TestAMissingFounderDoesNotHideTheReason(t *testing.T) {
	for _, code := range []Code{Code_UNREACHABLE, Code_STOPPED} {
		f := newFixture(t)
		waiting := rejects(Code_NOT_LEADER, Outcome_NOT_APPLIED)
		waiting.Rejected.Detail = "the group is not founded yet: waiting for the founders 2"
		f.newStub(1, func(*request.Request) *request.Reply { return waiting })
		missing := f.newStub(2, func(*request.Request) *request.Reply {
			return rejects(code, Outcome_NOT_APPLIED)
		})
		c := f.client(ClientConfig{}, 1, 2)
		f.proposes(context.Background(), c, "first")
		f.until("attempts at the missing founder", func() bool {
			return missing.count(request.OpenSession) > 0
		})
		for range 200 {
			f.pass(1)
			if last := c.worker.sessionRequest.lastRejection.Load(); last.Code != Code_NOT_LEADER {
				t.Fatalf("got %v, want %v", last, waiting.Rejected)
			}
		}
		c.Close()
	}
}
