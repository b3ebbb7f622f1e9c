package member

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// unopenedMax limits how many group names a message lists as not reopened after a repair.
const unopenedMax = 5

// CheckReopened returns an error if a repair has emptied a member that its group still needs, and
// the program has not reopened that member. Stopping another process could then cost the group its
// majority.
func CheckReopened(system *actor.ActorSystem) error {
	for _, r := range resources.Repairs(system) {
		if names := slices.DeleteFunc(slices.Clone(r.Unopened()), r.IsSilent); len(names) > 0 {
			return fmt.Errorf("%w: %s", raft.ErrNotReady, describeUnopened(names))
		}
	}
	return nil
}

// AwaitsSilentGroup reports whether a repair of the store has emptied the member whose status is
// own, and its group has no majority from which the member could get the data.
func AwaitsSilentGroup(system *actor.ActorSystem, own *raft.Status) bool {
	isSilent := func(r *resources.Repair) bool { return r.IsSilent(own.Group) }
	return own.LastIndex == 0 && own.Leader == 0 &&
		slices.ContainsFunc(resources.Repairs(system), isSilent)
}

// repairProblem returns the problem REPAIRED if, after a repair of the store, the program still has
// to reopen groups, or the operator has to delete the former files. Otherwise it returns nil.
func (m *Member) repairProblem() *raft.Problem {
	var detail string
	if names := m.resources.Repair.Unopened(); len(names) > 0 {
		detail = describeUnopened(names)
	} else if dirs := m.resources.KeptFiles(); len(dirs) > 0 {
		detail = fmt.Sprintf("the store was corrupted, and its former files are kept in %s: check "+
			"the disk, and when all groups of this process are ready, delete them",
			strings.Join(dirs, ", "))
		if m.resources.Repair.LacksNames() {
			detail += fmt.Sprintf(" and the file %q in Dir; until then no new group starts, "+
				"because the corruption may hide names", persist.RepairedFile)
		}
	} else {
		return nil
	}
	return &raft.Problem{Kind: raft.Problem_REPAIRED, Detail: strings.ToValidUTF8(detail, "\uFFFD")}
}

func describeUnopened(names []string) string {
	list := strings.Join(names[:min(len(names), unopenedMax)], ", ")
	if len(names) > unopenedMax {
		list += fmt.Sprintf(" and %d more", len(names)-unopenedMax)
	}
	return fmt.Sprintf("a repair has emptied groups that the program has not opened again (%s): "+
		"open all that StoredGroups returns; to give them up, delete the file %q in Dir", list,
		persist.RepairedFile)
}

// findsFormerTombstone reports whether the group to which a member belonged before a repair emptied
// it has been deleted.
func (m *Member) findsFormerTombstone(ctx context.Context, former rescue.Survivor) bool {
	trace := group.TraceOf(former.MemberInfo)
	var others []*raft.MemberInfo
	for _, address := range trace.Addresses {
		others = append(others, &raft.MemberInfo{Address: address})
	}
	return m.FindsTombstone(ctx, trace.ID, others)
}
