package raft

import (
	"errors"
	"testing"

	"example.com/raftactor/actor/internal/request"
)

// The first attempt is late, and has taken the last room. So the second one finds none.
func TestALateAttemptDecidesAProposalThatFindsNoRoom(t *testing.T) {
	noSpace := rejects(Code_NO_SPACE, Outcome_NOT_APPLIED)
	for name, c := range map[string]struct {
		lateReply *request.Reply
		want      error
	}{
		"applied":  {applied, nil},
		"rejected": {noSpace, ErrNoSpace},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			s := f.newStub(1, script(nil, noSpace))
			client := f.client(ClientConfig{}, 1)
			defer client.Close()
			p := f.proposes(t.Context(), client, "x")
			f.until("a third attempt", func() bool { return p.ended > 0 || len(s.proposals()) > 2 })
			if p.ended > 0 {
				t.Fatalf("got %v while the first attempt is open", p.err)
			}
			const first = 1 // after the request for a session
			s.requests[first].Answer(f.system, *c.lateReply)
			if got := f.end(p).err; !errors.Is(got, c.want) || errors.Is(got, ErrUnknown) {
				t.Errorf("got %v, want %v with a known outcome", got, c.want)
			}
		})
	}
}
