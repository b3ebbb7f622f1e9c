package download

import (
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/print"
)

// A Copy describes the state that a command has read of one group. Source is the status of the
// member whose state was copied, and Statuses contains the statuses of all members.
type Copy struct {
	Name string
	// Source is nil if the backup has failed. Statuses is nil if the members have not answered.
	Source   *raft.Status
	Statuses *verdict.Group
	// PassedOver contains an error for each member that was tried earlier and did not make the
	// backup.
	PassedOver []error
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

// WarnOfDoubts names the backups, if any, that may contain the wrong one of several states. subject
// is their name in the warning.
func WarnOfDoubts(out *print.Printer, subject string, backups ...Copy) {
	for _, doubt := range doubts {
		var names []string
		for _, b := range backups {
			if b.Source != nil && b.reports(doubt.kind) {
				names = append(names,
					fmt.Sprintf("%s (member %d at %s)", b.Name, b.Source.Id, b.Source.Address))
			}
		}
		if len(names) > 0 {
			out.Note("members report %v in %s, so %s %s: %s; %s", doubt.kind,
				print.Count(len(names), "group"), subject, doubt.effect, print.FirstNames(names),
				doubt.remedy)
		}
	}
}

// reports reports whether the member that made the backup, or any other member of its group, has a
// problem of this kind.
func (b Copy) reports(kind raft.Problem_Kind) bool {
	isOfKind := func(p verdict.Problem) bool { return p.Kind == kind.String() }
	return raftstatus.Has(b.Source, kind) ||
		b.Statuses != nil && slices.ContainsFunc(b.Statuses.Verdict().Problems, isOfKind)
}
