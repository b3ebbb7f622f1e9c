package raftctl

import (
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A copied describes the backup of one group. source is the status of the member whose state was
// copied, and group contains the statuses of all members.
type copied struct {
	name string
	// source is nil if the backup has failed. group is nil if the members have not answered.
	source *raft.Status
	group  *verdict.Group
	// passedOver contains an error for each member that was tried earlier and did not make the
	// backup.
	passedOver []error
}

// doubts lists the problems that mean that several different states exist under one group name.
// They only cause a warning, so that an operator can back up each state.
var doubts = []struct {
	kind           raft.Problem_Kind
	effect, remedy string
}{
	{
		raft.Problem_DIVERGED, "has the data of only one member",
		"raftctl status names the members that differ",
	},
	{
		raft.Problem_GROUP_CONFLICT,
		"may lack the newer commands of another group of the same name",
		"raftctl status names the other members: keep all directories, and if their group has a " +
			"leader, back it up, too, with only its addresses in --at",
	},
}

// warnOfDoubts names the backups, if any, that may contain the wrong one of several states. subject
// is their name in the warning.
func warnOfDoubts(out *printer, subject string, backups ...copied) {
	for _, doubt := range doubts {
		var names []string
		for _, b := range backups {
			if b.source != nil && b.reports(doubt.kind) {
				names = append(names,
					fmt.Sprintf("%s (member %d at %s)", b.name, b.source.Id, b.source.Address))
			}
		}
		if len(names) > 0 {
			out.note("members report %v in %s, so %s %s: %s; %s", doubt.kind,
				count(len(names), "group"), subject, doubt.effect, firstNames(names), doubt.remedy)
		}
	}
}

// reports reports whether the member that made the backup, or any other member of its group, has a
// problem of this kind.
func (b copied) reports(kind raft.Problem_Kind) bool {
	isOfKind := func(p verdict.Problem) bool { return p.Kind == kind.String() }
	return raftstatus.Has(b.source, kind) ||
		b.group != nil && slices.ContainsFunc(b.group.Verdict().Problems, isOfKind)
}
