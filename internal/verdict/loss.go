package verdict

import (
	"fmt"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// hasLostStorage reports whether a member answers from another storage than the group counts on.
// The incarnations decide if they are known: older members report a problem after its end.
func hasLostStorage(m *raft.MemberInfo, s *raft.Status) bool {
	if s != nil && m.Incarnation != 0 {
		return m.Incarnation != s.Incarnation
	}
	return raftstatus.Has(s, raft.Problem_STORAGE_OUTDATED, raft.Problem_INCARNATION_REJECTED)
}

// remedy returns the advice for a group that lacks more than its spare voters. Recovery discards
// data, so it needs proof: silent members may be a working majority beyond a broken network.
func (g *Group) remedy(lost []string, spare int) string {
	gone := 0
	for _, m := range g.Best.Members {
		if m.Voter && hasLostStorage(m, g.Answers[m.Id]) {
			gone++
		}
	}
	if g.Leader == nil && gone > spare {
		return "Too many have lost their data. Give them their directories back, or see " +
			"raftctl recover."
	}
	if failures := g.failures(); len(failures) > 0 {
		return fmt.Sprintf("%s: %s", describeFailures(failures), withAdvice(failures[0].Detail))
	}
	return fmt.Sprintf("Bring back member %s, or repair the network.", strings.Join(lost, " or "))
}

// followed returns the leader that the members follow in the highest term, unless it has
// failed, or 0.
func (g *Group) followed() uint64 {
	newest := g.Own
	for _, s := range g.Answers {
		if s.Leader != 0 && (newest.Leader == 0 || s.Term > newest.Term) {
			newest = s
		}
	}
	if g.hasFailed(newest.Leader) {
		return 0
	}
	return newest.Leader
}
