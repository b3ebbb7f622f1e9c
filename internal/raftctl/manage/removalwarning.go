package manage

import (
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/print"
)

// slowRemoval is the duration from which a removal counts as slow. The remaining quorum has to
// store two entries for a removal, so a slow removal suggests a slow quorum. A status would not
// reveal that: it shows a slow disk only during a write.
const slowRemoval = 2 * time.Second

// mayNeedUnhealthyVoter reports whether the quorum after a removal may depend on a voter that is
// slow, has a nearly full disk, or has not answered. The leader allows the removal in all these
// cases, as long as the voter stores an entry. took is the duration of the removal.
func mayNeedUnhealthyVoter(
	g *verdict.Group, isRemoved func(*raft.MemberInfo) bool, took time.Duration,
) bool {
	ranking := raftstatus.Rank(g.Best, g.Answers).Confirmed()
	ranking = slices.DeleteFunc(ranking, func(m raftstatus.Ranked) bool {
		return isRemoved(m.MemberInfo)
	})
	return !ranking.HasRoom() || took >= slowRemoval
}

func warnOfUnhealthyVoters(out *print.Printer, groups []string) {
	if len(groups) > 0 {
		out.Note("check the status of %s whose quorum may need a voter that is slow, reports "+
			"DISK_NEARLY_FULL, or has not answered raftctl: %s", print.Count(len(groups), "group"),
			print.FirstNames(groups))
	}
}
