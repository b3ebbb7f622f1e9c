package raftctl

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"example.com/raftactor/internal/verdict"
)

// failedIndex finds the index in the reason of a member that has failed at a command.
var failedIndex = regexp.MustCompile(`the machine failed to apply index (\d+):`)

// adviseSkip names the setting that skips the command at which a group has failed. Other processes
// get only the first line of a failure, and the member's own advice may follow a stack.
func adviseSkip(out *printer, group string, v verdict.Verdict) {
	index := failedIndex.FindStringSubmatch(v.Reason)
	if index != nil && !v.Works && !strings.Contains(v.Reason, "RAFTACTOR_SKIP=") {
		out.line("To skip the command, restart all members with RAFTACTOR_SKIP=%s:%s (keep what "+
			"the variable has already, and separate by commas).", group, index[1])
	}
}

// withoutRepetitions returns the errors of all addresses, except for the failure that the verdict
// has shown.
func withoutRepetitions(group string, err error) error {
	shown, _ := verdict.FailureOf(err)
	rest := []error{fmt.Errorf("the group %q has failed", group)}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		if !strings.HasSuffix(line, shown) {
			rest = append(rest, errors.New(line))
		}
	}
	return errors.Join(rest...)
}
