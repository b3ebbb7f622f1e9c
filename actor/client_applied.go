package raft

import (
	"context"
	"iter"

	"example.com/raftactor/raftpb"
)

// ErrCompacted matches every [*CompactedError].
var ErrCompacted = raftpb.ErrCompacted

// CompactedError ends a stream of applied commands when the next command is no longer in any
// member's log. Query the state machine for its state, and continue after the index of the answer.
//
// It is an alias of [raftpb.CompactedError], with these fields:
//
//   - Requested is the first index that was not delivered.
//   - FirstAvailable is the oldest index that is still available.
type CompactedError = raftpb.CompactedError

// Applied yields the applied commands from an index on, in order and without a gap. With index 0,
// it yields the commands from now on, without those that a member replays after its start.
//
// The commands come from the client's first member. If that member stops or is not ready, they come
// from another member whose log contains the next command.
//
// The last element is an error. It wraps the context's error, or is [ErrClosed] if the client is
// closed. It is a [*CompactedError] if no available member has the next command. A stream does not
// continue in a restored or recovered group, and ends with an error that matches [ErrCompacted]. If
// you save an index, also save Status.GroupId, and discard the index when a nonzero ID changes.
//
// A command that is too large for the connection ends the stream with [ErrTooLarge].
//
// A log keeps the commands since the last snapshot, and Limits.RetainEntries entries before it.
//
// Each loop over the sequence is a separate stream, and leaving the loop ends it. A slow loop
// delays no other subscriber. Its stream buffers up to 1,024 commands or about 4 MiB, and further
// commands stay in the log until it is compacted.
//
// For members in other processes, the buffer is twice as large. The loops of one client then share
// a subscription, so each command crosses the network once. A loop that falls 1,024 commands or 4
// MiB behind the others gets its own subscription.
//
// Do not change the data of a command, because the log shares it. To keep many commands, copy the
// parts that you need.
func (c *Client) Applied(ctx context.Context, from Index) iter.Seq2[Command, error] {
	return c.internal().Applied(ctx, from)
}
