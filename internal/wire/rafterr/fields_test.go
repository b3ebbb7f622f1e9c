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
