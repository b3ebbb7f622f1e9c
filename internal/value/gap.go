package value

import (
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/value/feed"
)

// A startError ends a subscription that could otherwise begin with an unnoticed gap.
type startError string

func (e startError) Error() string { return string(e) + ": read the state, and subscribe again" }

func (startError) Is(target error) bool { return target == raft.ErrCompacted }

// checkReached returns an error if index is beyond present, the group's current read index. The
// index then cannot come from this log, and waiting for it would silently skip all commands up to
// it.
func checkReached(index, present raft.Index) error {
	if index <= present {
		return nil
	}
	return startError(fmt.Sprintf("index %d is beyond the group's last index %d, so the group's "+
		"volumes were rolled back, or it was bootstrapped again", index, present))
}

// A missedError ends a subscription that needs a command which is not available.
type missedError struct {
	indices *raft.CompactedError
	cause   string
}

func (e *missedError) Error() string {
	return fmt.Sprintf("no available member has the command at index %d, and the oldest available "+
		"index is %d: read the state, and subscribe again; %s",
		e.indices.Requested, e.indices.FirstAvailable, e.cause)
}

func (e *missedError) Unwrap() error { return e.indices }

// explainGap adds the cause to an error that reports a missing command, and returns any other error
// unchanged. cause is only called for a gap, because a client has to ask a member.
func explainGap(err error, cause func(*raft.CompactedError) string) error {
	if gap, ok := errors.AsType[*raft.CompactedError](err); ok {
		return &missedError{gap, cause(gap)}
	}
	return err
}

// replacements lists the ways in which a group gets a new ID.
const replacements = "restored, recovered, imported or bootstrapped again"

const (
	causeImport  = "the group began with imported data, and has no earlier commands"
	causeJump    = "the group was restored from a backup or recovered, and lacks the earlier commands"
	causeEvicted = "the history has evicted the command: Options.HistoryBytes makes the members " +
		"keep more"
	causeHole = "the history has a hole, because the members have caught up with a snapshot from " +
		"the leader, or their disks have fallen behind"
	causeUnknown = "the members have joined or caught up with a snapshot since, or have evicted " +
		"the command, which a larger Options.HistoryBytes delays"
)

var lossCauses = map[feed.Cause]string{
	feed.Evicted:   causeEvicted,
	feed.Unwritten: "the member's disk was full, failing or too slow to store the history",
	feed.Skipped: "the member has got a snapshot from the leader instead of the command, because " +
		"it was new or had fallen behind",
	feed.Restarted: "the member has started from a snapshot, and its history is only in memory: " +
		"it survives a restart with Options.Dir, unless Options.HistoryBytes is negative",
	feed.Outvoted: "the member has deleted its history, because its state had diverged",
}

// causeOf returns the cause of a gap, with its remedy if there is one. If the member cannot prove a
// cause, such as one from before its start, the text lists the possible ones.
func (s historyStatus) causeOf(gap *raft.CompactedError) string {
	h, through := s.Outline, gap.FirstAvailable-1
	switch {
	// The first two entries of a bootstrapped group are no commands, so they cannot be missing.
	case gap.Requested <= h.Imported, through <= 2:
		return causeImport
	case jump.LiesBetween(gap.Requested, gap.FirstAvailable):
		return causeJump
	case through == h.Loss.Through.Index && lossCauses[h.Loss.Cause] != "":
		return lossCauses[h.Loss.Cause]
	case h.First != 0 && h.First < gap.Requested: // evictions begin with the oldest command
		return causeHole
	case s.HasOutline && through > h.Loss.Through.Index:
		return causeEvicted
	case gap.Requested == 1 && !s.HasBegunEmpty:
		return "the group may have begun with imported data; if not, " + causeUnknown
	}
	return causeUnknown
}
