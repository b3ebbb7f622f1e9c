package rafterr

import (
	"errors"

	"example.com/raftactor/raftpb"
)

// IsNotAMember reports whether a leader has rejected a removal because it does not know the member.
// A leader forgets a removed member at its next snapshot.
func IsNotAMember(err error) bool { return reasonOf(err) == raftpb.Rejected_NOT_A_MEMBER }

// IsPlaced reports whether a leader has rejected a transfer because an operator has chosen it as
// the leader.
func IsPlaced(err error) bool { return reasonOf(err) == raftpb.Rejected_LEADER_PLACED }

// IsOutranked reports whether a leader has rejected a transfer because of its higher priority.
func IsOutranked(err error) bool { return reasonOf(err) == raftpb.Rejected_TARGET_OUTRANKED }

// IsNotFounded reports whether a rejection means that the group's bootstrap still waits for initial
// members. r may be nil.
func IsNotFounded(r *raftpb.Rejected) bool {
	return r != nil && reasonOf(r.Err()) == raftpb.Rejected_NOT_FOUNDED
}

func reasonOf(err error) raftpb.Rejected_Reason {
	if rejected, ok := errors.AsType[*raftpb.RejectedError](err); ok {
		return rejected.Reason
	}
	return raftpb.Rejected_REASON_UNSPECIFIED
}

// ErrDeleted is the reason why a member of a deleted group, or a client's request to it, has ended.
var ErrDeleted = errors.New("raftactor: the group was deleted")

// ErrReplaced is the reason why a client does not use the group at its addresses.
var ErrReplaced = errors.New("raftactor: a group that began empty has replaced the one that this " +
	"client has used: if the group at its addresses is the right one, restart this client; " +
	"otherwise start the members with their former directories, or restore a backup")
