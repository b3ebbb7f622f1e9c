package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
)

// Read calls see with the state, which contains all commands that were acknowledged to any client
// before (it is linearizable). see must not change the state, or keep a part that apply changes. It
// holds up further commands on this member, so it must be quick. An error means that see was not
// called. A value of [Connect] fetches the whole state: use a [Query] for a part of a large one.
func (v *Value[S, C, R]) Read(ctx context.Context, see func(*S)) error {
	return v.core.Read(ctx, func(state any) { see(state.(*S)) })
}

// AskRead is [Value.Read] for actors. It returns at once, and see is called as by [Value.Ask]: with
// the state, or with nil and an error. The rules of Read apply to see: no command is applied on
// this member until it returns. A [Value.Subscribe] in see begins with the first command after this
// state.
func (v *Value[S, C, R]) AskRead(ctx actor.Context, see func(*S, error)) {
	v.core.AskRead(ctx, func(state any, err error) {
		s, _ := state.(*S) // nil with an error
		see(s, err)
	})
}
