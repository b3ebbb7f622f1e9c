package verdict

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// These texts are part of the protocol between systems, also of older releases.
const (
	// failureMark precedes the reason when a system replies for a member that has failed.
	failureMark = "the member has failed: "
	// machineMark is in the reason if the machine has failed, and commandMark if that was at a
	// command.
	machineMark, commandMark = "the machine failed to ", "the machine failed to apply "
	// ownAdviceMark begins the advice that follows in such a reason.
	ownAdviceMark = `; "raftctl wal dump`
	// divergenceMark is in the reason if a majority has had other results.
	divergenceMark = "the machine is not deterministic"
)

// FailureOf returns the first line of the reason if the error of a request, which may be nil,
// reports that the member has failed.
func FailureOf(err error) (reason string, hasFailed bool) {
	_, reason, hasFailed = strings.Cut(fmt.Sprint(err), failureMark)
	return firstLine(reason), hasFailed
}

// failures returns a problem for each member whose process has reported its failure.
func (g *Group) failures() (problems []Problem) {
	for _, m := range g.Best.Members {
		if reason, ok := FailureOf(g.Errors[m.Id]); ok {
			problems = append(problems, Problem{m.Id, raft.Problem_STOPPED.String(), reason})
		}
	}
	return problems
}

// hasFailed reports whether the process of a member has reported its failure.
func (g *Group) hasFailed(id uint64) bool {
	_, hasFailed := FailureOf(g.Errors[id])
	return hasFailed
}

// describeFailures names the failed members, of which there is at least one.
func describeFailures(failures []Problem) string {
	var ids []string
	for _, p := range failures {
		ids = append(ids, fmt.Sprint(p.Member))
	}
	if len(ids) == 1 {
		return fmt.Sprintf("Member %s has failed", ids[0])
	}
	return fmt.Sprintf("Members %s have failed", strings.Join(ids, " and "))
}

// failedIndex finds the index in the reason of a member that has failed at a command.
var failedIndex = regexp.MustCompile(commandMark + `index (\d+):`)

// skipAdvice is conditional, because a member that does not answer may have applied the command.
const skipAdvice = "correct the program, or skip the command if no member has applied it"

// IndexToSkip returns the index of a command that the verdict offers to skip, or "".
func (v Verdict) IndexToSkip() string {
	index := failedIndex.FindStringSubmatch(v.Reason)
	if index == nil || !strings.Contains(v.Reason, skipAdvice) {
		return ""
	}
	return index[1]
}

// withAdvice is the function of that name, unless another member has applied the command.
func (g *Group) withAdvice(reason string) string {
	found := failedIndex.FindStringSubmatch(reason)
	if found == nil {
		return withAdvice(reason)
	}
	index, _ := strconv.ParseUint(found[1], 10, 64)
	for _, m := range g.Best.Members {
		s := g.Answers[m.Id]
		if s.GetAppliedIndex() >= index && !raftstatus.Has(s, raft.Problem_SKIPPING) {
			cause, _, _ := strings.Cut(reason, ownAdviceMark)
			return fmt.Sprintf("%s. Member %d has applied this command, so do not skip it: its "+
				"caller may have the result. Remove the cause, and restart the process.",
				cause, m.Id)
		}
	}
	return withAdvice(reason)
}

// withAdvice returns the reason of a failure, and the way out.
func withAdvice(reason string) string {
	switch {
	case strings.Contains(reason, commandMark):
		return reason + ". A restart applies this command again: " + skipAdvice + "."
	case strings.Contains(reason, divergenceMark):
		return reason + ". Correct the program, and see DIVERGED in docs/problems.md."
	}
	return reason + ". Remove the cause, and restart the process."
}

// firstLine returns the text of an error without the stack of a panic.
func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}
