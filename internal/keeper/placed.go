package keeper

import (
	"errors"
	"strings"

	"example.com/raftactor/raftpb"
)

// IsPlaced reports whether a leader has rejected a transfer because an operator has placed it. The
// text is part of the protocol.
func IsPlaced(err error) bool {
	rejected, ok := errors.AsType[*raftpb.RejectedError](err)
	return ok && strings.HasSuffix(rejected.Detail, ": an operator has placed the leader")
}
