package keeper

import (
	"errors"
	"strings"

	"example.com/raftactor/raftpb"
)

// IsNotAMember reports whether a leader has rejected a removal because it does not know the member.
// It forgets a removed one at its next snapshot. Leaders of all releases have this text.
func IsNotAMember(err error) bool {
	rejected, ok := errors.AsType[*raftpb.RejectedError](err)
	return ok && rejected.Code == raftpb.Code_FAILED_PRECONDITION &&
		strings.HasSuffix(rejected.Detail, ": not a member")
}
