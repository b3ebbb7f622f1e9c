package verdict

import (
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// isFounded reports whether any member that has answered knows the group id. A founder whose
// directory was emptied reports FOUNDING, too, so that problem alone does not make a group new.
func (g *Group) isFounded() bool {
	for _, s := range g.Answers {
		if s.GroupId != 0 {
			return true
		}
	}
	return false
}

// isEmptyFounder reports whether a member has no data: it has no group id, and its log contains at
// most the bootstrap entry.
func isEmptyFounder(s *raft.Status) bool { return s.GetGroupId() == 0 && s.GetLastIndex() <= 1 }

// explainFounding sets the title and the reason of v, for a group whose answering members are all
// still waiting for the bootstrap.
func (g *Group) explainFounding(v *Verdict) {
	var isAwaited, isRunning bool
	for _, s := range g.Answers {
		awaited := raftstatus.AwaitedImport(s)
		isAwaited, isRunning = isAwaited || awaited != nil, isRunning || awaited.GetRunning()
	}
	switch {
	case len(g.failures()) > 0:
		v.Reason, v.skippable = g.explainFailures()
		return
	case isRunning:
		v.Title = "The import of the new group is running."
		v.Reason = "The first founder answers when it has stored the data. Do not stop it."
		return
	case isAwaited:
		v.Title = "The new group waits for its import."
		v.Reason = "All its founders must run with Options.Import."
	default:
		v.Title = "The new group does not work yet."
		v.Reason = "All its founders must be up at the same time once."
	}
	isMissing := func(m *raft.MemberInfo) bool { return g.Answers[m.Id] == nil }
	if slices.ContainsFunc(g.Best.Members, isMissing) {
		v.Reason += " If it has worked before, the missing ones have its data."
	}
}
