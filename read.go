package raftactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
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
// state. The callbacks of several calls may run in any order.
func (v *Value[S, C, R]) AskRead(ctx actor.Context, see func(*S, error)) {
	v.core.AskRead(ctx, func(state any, err error) {
		s, _ := state.(*S) // nil with an error
		see(s, err)
	})
}

// ReadLocal is [Value.Read] without the leader: it also works without a majority, and the state may
// be out of date. It waits until the member has applied minIndex, which may be zero, and returns
// the index of the state that see got. Pass [Value.WriteIndex] to read your own writes, or the
// index of an earlier read to get no older state, also from another process.
//
// A member shows no state while it replays its log after a start, or catches up after joining, nor
// after its removal. ReadLocal then waits until ctx is done, and its error names the cause. A value
// of [Connect] fetches the state of any member that can answer.
func (v *Value[S, C, R]) ReadLocal(
	ctx context.Context, minIndex uint64, see func(*S),
) (index uint64, err error) {
	at, err := v.core.ReadLocal(ctx, raft.Index(minIndex), func(state any) { see(state.(*S)) })
	return uint64(at), err
}

// AskReadLocal is [Value.ReadLocal] for actors. see is called as by [Value.AskRead], with the index
// of the state.
func (v *Value[S, C, R]) AskReadLocal(
	ctx actor.Context, minIndex uint64, see func(state *S, index uint64, err error),
) {
	v.core.AskReadLocal(ctx, raft.Index(minIndex), func(state any, index raft.Index, err error) {
		s, _ := state.(*S) // nil with an error
		see(s, uint64(index), err)
	})
}

// WriteIndex returns an index that covers all commands whose results this value has returned, also
// through a [Proposal] or a [Leadership]. It is zero before the first one. A local read with this
// index sees these commands, in any process.
func (v *Value[S, C, R]) WriteIndex() uint64 { return uint64(v.core.WriteIndex()) }
