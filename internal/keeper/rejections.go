package keeper

import (
	"errors"
	"strings"

	"example.com/raftactor/raftpb"
)

// Callers tell these rejections from others of the same code by the ends of their texts. Older
// leaders send the same texts, so they are part of the protocol, and package node must keep them.
const (
	notAMember = ": not a member"
	placed     = ": an operator has placed the leader"
	outranked  = ": the leader has a higher priority"
)

// IsNotAMember reports whether a leader has rejected a removal because it does not know the member.
// A leader forgets a removed member at its next snapshot.
func IsNotAMember(err error) bool { return isRejectedAs(err, notAMember) }

// IsPlaced reports whether a leader has rejected a transfer because an operator has chosen it as
// the leader.
func IsPlaced(err error) bool { return isRejectedAs(err, placed) }

// IsOutranked reports whether a leader has rejected a transfer because of its higher priority.
func IsOutranked(err error) bool { return isRejectedAs(err, outranked) }

func isRejectedAs(err error, text string) bool {
	rejected, ok := errors.AsType[*raftpb.RejectedError](err)
	return ok && rejected.Code == raftpb.Code_FAILED_PRECONDITION &&
		strings.HasSuffix(rejected.Detail, text)
}
