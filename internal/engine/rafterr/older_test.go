package rafterr

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

const advice04 = `"raftctl wal dump DIR --commands" shows the command; remove the cause, or, ` +
	"if it fails on all members, restart all members with RAFTACTOR_SKIP=bank:17 " +
	"(Options.Skip), or with its index in Config.Skip"

func TestTheFailuresOfOlderReleasesAreUnderstood(t *testing.T) {
	const (
		command  = "raft: the machine failed to apply index 17: panic"
		batch    = "raft: the machine failed to apply one of the indices 3 to 9: panic"
		restore  = "raft: the machine failed to restore the snapshot at 4: panic"
		diverged = "raft: the results differ: the machine is not deterministic"
	)
	for text, want := range map[string]*raftpb.Failure{
		command + "; " + advice04 + "\ngoroutine 1": {
			Kind: raftpb.Failure_COMMAND, Index: 17, Cause: command, Advice: advice04,
		},
		command + "; " + advice04[:strings.Index(advice04, "7 (")] + "...": {
			Kind: raftpb.Failure_COMMAND, Index: 17, Cause: command,
		},
		batch:           {Kind: raftpb.Failure_COMMAND, Cause: batch},
		restore:         {Kind: raftpb.Failure_MACHINE, Cause: restore},
		diverged:        {Kind: raftpb.Failure_DIVERGED, Cause: diverged},
		"no space left": {Cause: "no space left"},
	} {
		rejected := &raftpb.Rejected{Detail: "the member has failed: " + text}
		listed := ListedFailure(&raftpb.ListedGroup{Failure: text})
		for _, err := range []error{rejected.Err(), listed} {
			if got := FailureOf(err); !proto.Equal(got, want) {
				t.Errorf("%v: got %v, want %v", err, got, want)
			}
		}
	}
}

func TestTheFieldsOfAFailureWinOverItsText(t *testing.T) {
	want := &raftpb.Failure{Cause: "a file says: the machine failed to apply index 3: x"}
	absent := &raftpb.Rejected{Code: raftpb.Code_STOPPED}
	failed := &raftpb.Rejected{Detail: FailedText + want.Cause, Failure: want}
	for _, err := range []error{
		errors.Join(absent.Err(), fmt.Errorf("asking: %w", failed.Err())),
		&FailedError{Cause: errors.New(want.Cause)},
		ListedFailure(&raftpb.ListedGroup{Failure: want.Cause, FailureDetails: want}),
	} {
		if got := FailureOf(err); !proto.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", err, got, want)
		}
	}
	if got := FailureOf(absent.Err()); got != nil {
		t.Errorf("got %v for a missing member, want nil", got)
	}
}

func TestAFailureIsOneShortLineWithAllOfItsAdviceOrNone(t *testing.T) {
	for size := range 400 {
		cause := errors.New("\xff\t" + strings.Repeat("é", size) + []string{"", "\nmore"}[size%2])
		got := Text(Describe(&MachineError{Cause: cause, Advice: advice04, Stack: "\nstack"}))
		isWhole := strings.Contains(got, "raftctl") == strings.HasSuffix(got, advice04)
		if !isWhole || !utf8.ValidString(got) || strings.ContainsAny(got, "\t\n") ||
			len(FailedText+got) > 512 {
			t.Fatalf("got %q", got)
		}
	}
}

func TestARejectionHasItsReasonInAFieldOrInTheTextOfAnOlderRelease(t *testing.T) {
	for text, want := range map[string]raftpb.Rejected_Reason{
		"the group is not founded yet: waiting":       raftpb.Rejected_NOT_FOUNDED,
		"membership change of member 2: not a member": raftpb.Rejected_NOT_A_MEMBER,
		"member 2: an operator has placed the leader": raftpb.Rejected_LEADER_PLACED,
		"member 2: the leader has a higher priority":  raftpb.Rejected_TARGET_OUTRANKED,
		"member 2: not a voter":                       raftpb.Rejected_REASON_UNSPECIFIED,
	} {
		for _, r := range []*raftpb.Rejected{{Detail: text}, {Reason: want}} {
			r.Code = raftpb.Code_FAILED_PRECONDITION
			if got := reasonOf(r.Err()); got != want {
				t.Errorf("%v: got %v, want %v", r, got, want)
			}
		}
	}
}
