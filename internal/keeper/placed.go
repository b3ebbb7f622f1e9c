package keeper

import (
	"errors"
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// IsPlaced reports whether a leader has rejected a transfer because an operator has placed it.
func IsPlaced(err error) bool {
	rejected, ok := errors.AsType[*raftpb.RejectedError](err)
	return ok && strings.HasSuffix(rejected.Detail, node.ReasonPlaced)
}
