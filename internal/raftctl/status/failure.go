package status

import (
	"errors"
	"fmt"
	"strings"

	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/rafterr"
)

// adviseSkip prints the setting that skips the command at which a group has failed. A member's
// error contains the same advice, but loses it if the error is long and gets truncated.
func adviseSkip(out *print.Printer, group string, v verdict.Verdict) {
	if index := v.IndexToSkip(); index != "" {
		out.Line("If the command has failed on all members, skip it: restart them with "+
			"RAFTACTOR_SKIP=%s:%s (keep what the variable has already, and separate by commas). "+
			"Start a member that is down first, because it may have applied the command.",
			group, index)
	}
}

// withoutRepetitions takes the joined errors of all addresses, and removes the lines that repeat
// the member's failure, which the status has already printed.
func withoutRepetitions(group string, err error) error {
	shown := rafterr.Text(rafterr.FailureOf(err))
	rest := []error{fmt.Errorf("the group %q has failed", group)}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		if !strings.Contains(line, shown) {
			rest = append(rest, errors.New(line))
		}
	}
	return errors.Join(rest...)
}
