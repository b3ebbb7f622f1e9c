package remotetest

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A nil request has the encoding of an empty one, and an empty Propose is a command.
func TestANilRequestToAnotherSystemIsInvalid(t *testing.T) {
	t.Parallel()
	o, s := ownPort(t), newSystem()
	openSum(t, newSystem(), "g", o)
	startLink(t, s)
	p := newProbe(s)
	for _, request := range []any{
		(*raft.Propose)(nil), (*raft.Subscribe)(nil), (*raft.Unsubscribe)(nil),
		(*raft.GetStatus)(nil), (*raft.OpenSession)(nil), (*raft.TakeSnapshot)(nil),
	} {
		p.request(actor.NewPID(o.Address, "raft/g/1"), request)
		got := expect[*raft.Rejected](t, p)
		if got.Code != raft.Code_INVALID || got.Outcome != raft.Outcome_NOT_APPLIED ||
			!strings.HasSuffix(got.Detail, " is nil") {
			t.Errorf("%T: got %v, want INVALID, as in the member's own system", request, got)
		}
	}
}
