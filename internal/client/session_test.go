package client

import (
	"context"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// The client gives up the opening of a session that no command awaits. That is no reason to fail a
// command that comes a moment later, such as the repetition of the one that has timed out.
func TestANewCommandDoesNotFailWithAnOpeningThatWasGivenUp(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(*request.Request) *request.Reply { return nil })
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var repeated *actortest.Promise
	if err := client.ProposeAsync(ctx, nil, func(machine.Result, error) {
		repeated = f.Proposes(t.Context(), client, "again")
	}); err != nil {
		t.Fatal(err)
	}
	f.Settle()

	// One turn of the worker finds both the end of the context and the rejection.
	cancel()
	f.Clock.Advance(clientTick)
	s.Requests[0].Answer(f.System, *rejects(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED))
	s.Answer = nil
	f.Settle()
	if f.End(repeated); repeated.Err != nil {
		t.Errorf("got %v, although the command has no deadline and the group works", repeated.Err)
	}
}
