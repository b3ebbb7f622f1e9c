package raftactor

import (
	"context"
	"fmt"

	raft "example.com/raftactor/actor"
)

// Propose has all members apply a command, and returns the result. The command is applied at most
// once, however often it has to be sent. An error of the apply function is a [*CommandError]. Any
// other error matches [raft.ErrNotApplied] or [raft.ErrUnknown].
func (v *Value[S, C, R]) Propose(ctx context.Context, command C) (result R, err error) {
	encoded, err := v.encode(command)
	if err != nil {
		return result, fmt.Errorf("raftactor: proposing: %w: %w", raft.ErrNotApplied, err)
	}
	v.starts.wait(ctx)
	reply, err := v.client.Propose(ctx, encoded)
	if err != nil {
		return result, v.group.Explain(err)
	}
	return decodeResult[R](v.machine.encoding, reply.Data, reply.Detail)
}

// encode encodes a command. A client also checks it, because its member may be older.
func (v *Value[S, C, R]) encode(command C) ([]byte, error) {
	encoded, err := encodeCommand(v.machine.encoding, command)
	if err == nil && v.member == nil {
		_, err = v.machine.CheckCommand(encoded, v.machine.version)
	}
	return encoded, err
}
