package raft

import (
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
)

func TestARemovalSucceedsIfItsRepetitionFindsNoMember(t *testing.T) {
	forgotten := rejects(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED)
	forgotten.Rejected.Detail = "node: membership change of member 2: not a member"
	lost := rejects(Code_UNREACHABLE, Outcome_UNKNOWN)
	for name, c := range map[string]struct {
		replies []*request.Reply
		want    error
	}{
		"after a lost reply":   {[]*request.Reply{lost, forgotten}, nil},
		"at the first attempt": {[]*request.Reply{forgotten}, ErrFailedPrecondition},
		"for another reason": {
			[]*request.Reply{lost, rejects(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED)},
			ErrFailedPrecondition,
		},
	} {
		system, answer := actor.NewActorSystem(), script(c.replies...)
		client := NewClient(system, system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if attempt, ok := ctx.Message().(*request.Request); ok {
				attempt.Answer(system, *answer(attempt))
			}
		})))
		if err := client.RemoveMember(t.Context(), 2); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		client.Close()
	}
}
