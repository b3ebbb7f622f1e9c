package raftactor

import (
	"context"
)

// Read calls see with the state, which contains all commands that were acknowledged to any client
// before (it is linearizable). see must not change the state, or keep a part that apply changes. It
// holds up further commands on this member, so it must be quick. An error means that see was not
// called. A value of [Connect] fetches the whole state: use a [Query] for a part of a large one.
func (v *Value[S, C, R]) Read(ctx context.Context, see func(*S)) error {
	fetched, err := v.catchUp(ctx)
	if err != nil {
		return err
	}
	return v.show(ctx, fetched, see)
}

// catchUp waits until the member in this process has all acknowledged commands, and returns its
// index. Without a member, it fetches the state, too.
func (v *Value[S, C, R]) catchUp(ctx context.Context) (fetched stateCopy[S], err error) {
	if v.member == nil {
		return v.states.fetch(ctx, requestState)
	}
	if fetched.Index, err = v.member.Ready(ctx); err != nil {
		return fetched, v.group.Explain(err)
	}
	v.hasCaughtUp.Store(true)
	return fetched, nil
}

// show calls see with the state after catchUp.
func (v *Value[S, C, R]) show(ctx context.Context, fetched stateCopy[S], see func(*S)) error {
	if v.member == nil {
		see(fetched.state)
		return nil
	}
	return v.states.readLocal(ctx, see)
}
