package admin

import (
	"cmp"
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	local "example.com/raftactor/internal/member"
	"example.com/raftactor/internal/observe/raftstatus"
)

// statuses contains the statuses of one group's members. A status request bypasses the raft actor's
// loop, so it does not wake an idle group.
type statuses struct {
	// Group.Own is the status of the member in this process, or of another member if the local one
	// has failed. It is nil if no member has answered.
	*verdict.Group
	// ownErr is the error from requesting the group's status in this process, or nil. failedID is the
	// member in this process if it has failed, and otherwise 0.
	ownErr   error
	failedID uint64
}

// briefly returns a wrapper of g that requests statuses without their details, because a process
// may have thousands of groups. It wraps only the members that the handler has found in its actor
// system, and returns other groups unchanged.
func briefly(g Group) Group {
	if m, ok := g.(*local.Member); ok {
		return briefGroup{g, m.Brief()}
	}
	return g
}

type briefGroup struct {
	Group
	statuses group.Statuses
}

func (g briefGroup) Status(ctx context.Context) (*raft.Status, error) {
	return g.statuses.Status(ctx)
}

func (g briefGroup) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	return g.statuses.MemberStatus(ctx, id)
}

// requestStatuses asks the members of a group, except those at silent addresses.
func requestStatuses(ctx context.Context, g Group, silent *group.Silence) statuses {
	own, failed, err := lastStatus(ctx, g)
	switch {
	case own == nil:
		return statuses{Group: verdict.NewGroup(nil, nil), ownErr: err}
	case failed != nil: // the group may work without this member
		return statuses{surveyFrom(ctx, g, own, silent).WithoutOwn(err), err, own.Id}
	}
	return statuses{Group: surveyFrom(ctx, g, own, silent)}
}

// lastStatus calls g.Status. If the member in this process has failed, it returns the member's last
// status and its failure, together with the error.
func lastStatus(ctx context.Context, g Group) (*raft.Status, *group.Failure, error) {
	own, err := g.Status(ctx)
	if failed, ok := errors.AsType[*group.Failure](err); ok {
		return failed.Last, failed, err
	}
	return own, nil, err
}

// surveyFrom requests the statuses of the other members that own lists.
func surveyFrom(
	ctx context.Context, g Group, own *raft.Status, silent *group.Silence,
) *verdict.Group {
	byID := silent.Skip(func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		return g.MemberStatus(ctx, group.IDOf(member))
	})
	// Ask at the address that the status own lists, because MemberStatus uses that address even if a
	// different member knows a newer one.
	ask := func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		address := raftstatus.AddressOf(own, group.IDOf(member))
		return byID(ctx, actor.NewPID(address, member.Id))
	}
	all, _ := group.Survey{Group: g.Name(), Ask: ask}.All(ctx, own, nil) // cannot fail, given own
	return all
}

func (s statuses) verdict(of Group) verdict.Verdict {
	if s.Own == nil {
		return verdict.Disconnected(isClosed(of.Done()), s.ownErr)
	}
	return s.ConfirmedVerdict()
}

// self returns the id of the member in this process, or 0.
func (s statuses) self(of Group) uint64 {
	id := cmp.Or(s.failedID, s.Own.GetId())
	if of.PID().GetId() != raft.Name(of.Name(), raft.ID(id)) {
		return 0
	}
	return id
}
