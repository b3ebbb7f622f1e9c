package raftpb

import (
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// ErrCompacted matches every [*CompactedError].
var ErrCompacted = errors.New("raft: the requested commands were compacted into a snapshot")

// CompactedError ends a stream of applied commands when the next command is no longer in any
// member's log. Query the state machine for its state, and continue after the index of the answer.
type CompactedError struct {
	// Requested is the first index that was not delivered. FirstAvailable is the oldest index that
	// is still available.
	Requested, FirstAvailable node.Index
}

func (e *CompactedError) Error() string {
	return fmt.Sprintf("raft: the commands from index %d were compacted into a snapshot: "+
		"query the machine for its state, and continue from index %d",
		e.Requested, e.FirstAvailable)
}

// Is matches [ErrCompacted].
func (e *CompactedError) Is(target error) bool { return target == ErrCompacted }
