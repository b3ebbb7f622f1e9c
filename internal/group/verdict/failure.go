package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/raftpb"
)

// A failure is the failure of a member, as its process has reported it.
type failure struct {
	member uint64
	*raftpb.Failure
}

// failures returns the failures that the members' processes have reported.
func (g *Group) failures() (all []failure) {
	for _, id := range slices.Sorted(maps.Keys(g.Errors)) {
		isOfGroup := id == g.asked || raftstatus.Member(g.Best, id) != nil
		if f := rafterr.FailureOf(g.Errors[id]); f != nil && isOfGroup {
			all = append(all, failure{id, f})
		}
	}
	return all
}

// HasFailed reports whether the process of a member has reported its failure.
func (g *Group) HasFailed(id uint64) bool { return rafterr.FailureOf(g.Errors[id]) != nil }

func isOfMachine(f *raftpb.Failure) bool {
	return f.Kind == raftpb.Failure_COMMAND || f.Kind == raftpb.Failure_MACHINE
}

// describeFailures names the failed members, of which there is at least one.
func describeFailures(failures []failure) string {
	var ids []string
	for _, f := range failures {
		ids = append(ids, fmt.Sprint(f.member))
	}
	if len(ids) == 1 {
		return fmt.Sprintf("Member %s has failed", ids[0])
	}
	return fmt.Sprintf("Members %s have failed", strings.Join(ids, " and "))
}

// explainFailures names the failed members, of which there must be at least one, and gives the
// cause of the first failure and its remedy. skippable is that first failure, so that the operator
// can be offered to skip its command. It is nil if some member has applied the command.
func (g *Group) explainFailures() (text string, skippable *raftpb.Failure) {
	failures := g.failures()
	members, first := describeFailures(failures), failures[0].Failure
	for _, m := range g.Best.Members {
		s := g.Answers[m.Id]
		hasApplied := first.Index != 0 && s.GetAppliedIndex() >= first.Index
		if hasApplied && !raftstatus.Has(s, raft.Problem_SKIPPING) {
			return fmt.Sprintf("%s: %s. Member %d has applied this command, so do not skip it: "+
				"its caller may have the result. Remove the cause, and restart the process.",
				members, first.Cause, m.Id), nil
		}
	}
	return members + ": " + withAdvice(first), first
}

// IndexToSkip returns the index of a command that the verdict offers to skip, unless the verdict's
// reason already names the setting that skips it. Otherwise it returns "".
func (v Verdict) IndexToSkip() string {
	if v.skippable.GetIndex() == 0 || v.skippable.Advice != "" {
		return ""
	}
	return fmt.Sprint(v.skippable.Index)
}

// withAdvice returns the cause of a failure, followed by its remedy.
func withAdvice(f *raftpb.Failure) string {
	switch f.Kind {
	case raftpb.Failure_COMMAND: // a member that does not answer may have applied it
		return rafterr.Text(f) + ". A restart applies this command again: correct the program, " +
			"or skip the command if no member has applied it."
	case raftpb.Failure_DIVERGED:
		return f.Cause + ". Correct the program, and see DIVERGED in " +
			"docs/operating/troubleshooting.md."
	}
	return f.Cause + ". Remove the cause, and restart the process."
}

// firstLine returns the text of an error without the stack of a panic.
func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}
