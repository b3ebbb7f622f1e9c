package admin

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
)

// statuses are the replies of the members of one group. A member replies without a turn, so an idle
// group stays idle.
type statuses struct {
	// Own in Group is the status of the member in this process, or nil after ownErr.
	*verdict.Group
	ownErr error
}

// requestStatuses asks the members of a group, except those at silent addresses.
func requestStatuses(ctx context.Context, g Group, silent *group.Silence) statuses {
	own, err := g.Status(ctx)
	if err != nil {
		return statuses{verdict.NewGroup(nil, nil), err}
	}
	return statuses{Group: surveyFrom(ctx, g, own, silent)}
}

// surveyFrom asks the other members in the status of one.
func surveyFrom(
	ctx context.Context, g Group, own *raft.Status, silent *group.Silence,
) *verdict.Group {
	byID := silent.Skip(func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		return g.MemberStatus(ctx, group.IDOf(member))
	})
	// MemberStatus uses the address that own has, also if another member knows a newer one.
	ask := func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		address := raftstatus.Member(own, group.IDOf(member)).GetAddress()
		return byID(ctx, actor.NewPID(address, member.Id))
	}
	all, _ := group.Survey{Group: g.Name(), Ask: ask}.All(ctx, own, nil) // has own
	return all
}

func (s statuses) verdict(of Group) verdict.Verdict {
	if s.Own == nil {
		return verdict.Disconnected(isClosed(of.Done()), s.ownErr)
	}
	return s.Verdict()
}

// self returns the id of the member in this process, or 0.
func (s statuses) self(of Group) uint64 {
	if of.PID().GetId() != raft.Name(of.Name(), raft.ID(s.Own.GetId())) {
		return 0
	}
	return s.Own.GetId()
}
