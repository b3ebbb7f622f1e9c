package rafterr

import (
	"regexp"
	"strconv"
	"strings"

	"example.com/raftactor/raftpb"
)

// Releases 0.2 to 0.4 report some facts only within texts for people, and search for the same texts
// in our messages. So members still send these texts beside the fields. This file derives the facts
// from a message without the fields. Only the files named older.go look for facts in texts.

// These prefixes of error texts must not change, because older releases search for them.
const (
	// FailedText precedes the reason of a failure (0.3 and 0.4).
	FailedText = "the member has failed: "
	// NotFoundedText begins the rejection that names missing founders (0.3 and 0.4).
	NotFoundedText = "the group is not founded yet"
)

// parseReason returns the reason of a rejection by release 0.2 to 0.4.
func parseReason(r *raftpb.RejectedError) raftpb.Rejected_Reason {
	switch {
	case strings.HasPrefix(r.Detail, NotFoundedText):
		return raftpb.Rejected_NOT_FOUNDED
	case r.Code != raftpb.Code_FAILED_PRECONDITION:
	case strings.HasSuffix(r.Detail, ": not a member"):
		return raftpb.Rejected_NOT_A_MEMBER
	case strings.HasSuffix(r.Detail, ": an operator has placed the leader"):
		return raftpb.Rejected_LEADER_PLACED
	case strings.HasSuffix(r.Detail, ": the leader has a higher priority"):
		return raftpb.Rejected_TARGET_OUTRANKED
	}
	return raftpb.Rejected_REASON_UNSPECIFIED
}

var (
	failedCommand = regexp.MustCompile(`the machine failed to apply (?:index (\d+):)?`)
	// ownAdvice matches the advice that a member appends to the error of a failed command. It captures
	// the advice only if it was not cut off.
	ownAdvice = regexp.MustCompile(
		`; (?:("raftctl wal dump.*RAFTACTOR_SKIP=.*\.Skip)|"raftctl wal dump.*)$`)
)

// parseFailure returns the failure that a system of release 0.3 or 0.4 reports in the text of an
// error, or nil.
func parseFailure(text string) *raftpb.Failure {
	_, reason, hasFailed := strings.Cut(text, FailedText)
	if !hasFailed {
		return nil
	}
	f := &raftpb.Failure{Cause: firstLine(reason)}
	switch command := failedCommand.FindStringSubmatch(f.Cause); {
	case command != nil:
		f.Kind = raftpb.Failure_COMMAND
		f.Index, _ = strconv.ParseUint(command[1], 10, 64) // the error of a batch has no index
		if advice := ownAdvice.FindStringSubmatch(f.Cause); advice != nil {
			f.Cause, f.Advice = strings.TrimSuffix(f.Cause, advice[0]), advice[1]
		}
	case strings.Contains(f.Cause, "the machine failed to "):
		f.Kind = raftpb.Failure_MACHINE
	case strings.Contains(f.Cause, "the machine is not deterministic"):
		f.Kind = raftpb.Failure_DIVERGED
	}
	return f
}

// ListedFailure returns the error of a group that a system has listed as failed, or nil. Release
// 0.4 lists only the text.
func ListedFailure(g *raftpb.ListedGroup) error {
	if g.GetFailure() == "" {
		return nil
	}
	return &listedError{text: g.Failure, failure: g.FailureDetails}
}

// A listedError is a failure in a list of groups. Its field failure may be nil.
type listedError struct {
	text    string
	failure *raftpb.Failure
}

func (e *listedError) Error() string { return FailedText + e.text }
