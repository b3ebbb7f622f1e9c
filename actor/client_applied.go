package raft

import (
	"context"
	"iter"

	"example.com/raftactor/raftpb"
)

// ErrCompacted matches every [*CompactedError].
var ErrCompacted = raftpb.ErrCompacted

// CompactedError ends a stream of applied commands when no member's log has the next command any
// more. Query the machine for the state before FirstAvailable, and continue the stream from there.
//
// [raftpb.CompactedError] has its fields.
type CompactedError = raftpb.CompactedError

// Applied yields the applied commands from an index, in order, each once and without a gap. From
// index 0 it yields the commands from now on, without those that a member applies again after its
// start. They come from the first of the client's members. When that stops or is not ready, they
// come from another one whose log has the next command.
//
// The last element is an error: the context's, wrapped; [ErrClosed] when the client is closed; or a
// [*CompactedError] when no available member has the next command in its log. Leaving the loop ends
// the subscription. A slow loop delays no other subscriber: the stream buffers up to 1,024
// commands, or 4 MiB of them and one more, and the others stay in the log until that is compacted.
// For members in other processes, it buffers twice as much, and the loops of one client share a
// subscription while they keep pace with each other.
//
// A stream does not continue in a restored or recovered group. Its error matches [ErrCompacted].
//
// The data of a command is shared with the log and must not be changed. To keep many commands, copy
// the parts that you need. Each loop over the sequence is a stream of its own.
func (c *Client) Applied(ctx context.Context, from Index) iter.Seq2[Command, error] {
	return c.internal().Applied(ctx, from)
}
