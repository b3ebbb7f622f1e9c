package client

import (
	"errors"
	"testing"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// The first attempt is late, and has taken the last room. So the second one finds none.
func TestALateAttemptDecidesAProposalThatFindsNoRoom(t *testing.T) {
	noSpace := rejects(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED)
	for name, c := range map[string]struct {
		lateReply *request.Reply
		want      error
	}{
		"applied":  {actortest.Applied, nil},
		"rejected": {noSpace, raftpb.ErrNoSpace},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t)
			s := f.NewStub(1, script(nil, noSpace))
			client := clientOf(f, Config{}, 1)
			defer client.Close()
			p := f.Proposes(t.Context(), client, "x")
			f.Until("a third attempt", func() bool { return p.Ended > 0 || len(s.Proposals()) > 2 })
			if p.Ended > 0 {
				t.Fatalf("got %v while the first attempt is open", p.Err)
			}
			const first = 1 // after the request for a session
			s.Requests[first].Answer(f.System, *c.lateReply)
			if got := f.End(p).Err; !errors.Is(got, c.want) || errors.Is(got, raftpb.ErrUnknown) {
				t.Errorf("got %v, want %v with a known outcome", got, c.want)
			}
		})
	}
}

// The Stop of the worker overtakes the results in its mailbox.
func TestCloseKeepsAResultThatHasArrived(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(nil))
	client := clientOf(f, Config{}, 1)
	p := f.Proposes(t.Context(), client, "x")
	f.Until("an attempt", func() bool { return len(s.Proposals()) > 0 })
	s.Requests[len(s.Requests)-1].Answer(f.System, *actortest.Applied)
	if err := client.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if err := f.End(p).Err; err != nil {
		t.Errorf("got %v, want the result", err)
	}
}
