package verdict

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// CheckReady returns an error unless the group works, and all its members are ready. Any other
// member that has answered and has not left must be ready, too, because it may be about to join.
func (g *Group) CheckReady() error {
	if v := g.Verdict(); !v.Passes() {
		if s := g.firstUnready(); s != nil && len(g.Answers) == 1 { // add the details of its status
			return fmt.Errorf("%w. %s %s", unreadyError(s), v.Title, v.Reason)
		}
		return errors.New(v.Title + " " + v.Reason)
	}
	_, lost, silent := g.count()
	switch s := g.firstUnready(); {
	case len(g.failures()) > 0:
		return errors.New(strings.ToLower(describeFailures(g.failures())))
	case len(silent) > 0:
		return errors.New(strings.ToLower(strings.TrimSuffix(g.describeSilence(silent[:1]), ".")))
	case s != nil:
		return unreadyError(s)
	case len(lost) > 0:
		return fmt.Errorf("member %d cannot vote now", lost[0].Id)
	case g.describeLinks() != "":
		return errors.New(g.describeLinks())
	}
	return nil
}

// unreadyError returns an error that lists why a member is not ready, with the remedies.
func unreadyError(s *raft.Status) error {
	var causes []string
	for _, p := range raftstatus.Causes(s.Problems) {
		causes = append(causes, strings.TrimSuffix(p.Kind.String()+": "+p.Detail, ": "))
	}
	return fmt.Errorf("member %d reports %s", s.Id, strings.Join(causes, "; "))
}

// firstUnready returns the member with the lowest id that is unready and has not left, or nil.
func (g *Group) firstUnready() (first *raft.Status) {
	for _, s := range g.Answers {
		if !raftstatus.IsReady(s) && !g.hasLeft(s) && (first == nil || s.Id < first.Id) {
			first = s
		}
	}
	return first
}

// hasLeft reports whether a member is outside the group for good. A founder that finds its group
// running without it, as after a recovery, reports REMOVED, too, and then joins. That founder is
// recognized by its log, which contains only the bootstrap entry, and so no group id.
func (g *Group) hasLeft(s *raft.Status) bool {
	isNewFounder := s.GroupId == 0 && s.LastIndex == 1
	return raftstatus.Has(s, raft.Problem_REMOVED) && raftstatus.Member(g.Best, s.Id) == nil &&
		!isNewFounder
}

// isReadyExceptFor reports whether a member would be ready without some of its problems.
func isReadyExceptFor(s *raft.Status, isExcepted func(*raft.Problem) bool) bool {
	rest := slices.DeleteFunc(slices.Clone(s.Problems), isExcepted)
	return raftstatus.IsReady(&raft.Status{Problems: rest})
}
