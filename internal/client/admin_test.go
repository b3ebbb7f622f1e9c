package client

import (
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

func TestARemovalSucceedsIfItsRepetitionFindsNoMember(t *testing.T) {
	forgotten := rejects(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
	forgotten.Rejected.Reason = raftpb.Rejected_NOT_A_MEMBER
	lost := rejects(raftpb.Code_UNREACHABLE, raftpb.Outcome_UNKNOWN)
	for name, c := range map[string]struct {
		replies []*request.Reply
		want    error
	}{
		"after a lost reply":   {[]*request.Reply{lost, forgotten}, nil},
		"at the first attempt": {[]*request.Reply{forgotten}, raftpb.ErrFailedPrecondition},
		"for another reason": {
			[]*request.Reply{
				lost, rejects(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED),
			},
			raftpb.ErrFailedPrecondition,
		},
	} {
		system, answer := actor.NewActorSystem(), script(c.replies...)
		client := New(system, system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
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
