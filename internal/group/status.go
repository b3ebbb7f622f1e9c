package group

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/wire/rafterr"
)

// Statuses makes requests for the statuses of a group's members. [Group.Brief] returns one that
// omits the details.
type Statuses struct {
	g       *Group
	request func(*client.Client, context.Context, *actor.PID) (*raft.Status, error)
}

// Brief returns a Statuses whose requests omit the details, as [client.Client.BriefStatus] does.
func (g *Group) Brief() Statuses { return Statuses{g, (*client.Client).BriefStatus} }

func (g *Group) detailed() Statuses { return Statuses{g, (*client.Client).Status} }

// Status is [Statuses.Status] with details.
func (g *Group) Status(ctx context.Context) (*raft.Status, error) {
	return g.detailed().Status(ctx)
}

// LeaderStatus is [Statuses.LeaderStatus] with details.
func (g *Group) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	return g.detailed().LeaderStatus(ctx)
}

// MemberStatus is [Statuses.MemberStatus] with details.
func (g *Group) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	return g.detailed().MemberStatus(ctx, id)
}

// Status returns the group's status as seen by one of the members to which the Group sends its
// requests. It prefers a member that knows a leader.
func (s Statuses) Status(ctx context.Context) (*raft.Status, error) {
	g := s.g
	status, err := g.entryStatus(ctx, s.ask)
	switch {
	case err == nil:
	case g.Failure() != nil:
		err = fmt.Errorf("%w: %w", raft.ErrStopped, g.Failure())
	case g.Err() == ErrDeleted:
		err = fmt.Errorf("%w: %w", raft.ErrStopped, ErrDeleted)
	case g.Err() != nil:
		err = fmt.Errorf("%w: %w", raft.ErrStopped, &rafterr.FailedError{Cause: g.Err()})
	}
	return status, err
}

// LeaderStatus returns the group's status as the leader sees it.
func (s Statuses) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	own, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	return s.findLeader(ctx, own)
}

// MemberStatus returns the group's status as member id sees it. It works even if the member in this
// process has failed.
func (s Statuses) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	g := s.g
	if f := g.Failure(); f != nil && f.Last.Id != id {
		peer := g.Peer(f.Last, id)
		c := g.NewClient(peer) // g.client is closed
		defer c.Close()
		ask := func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
			return s.request(c, ctx, member)
		}
		return Ask(ask).InGroupOf(f.Last)(ctx, peer)
	}
	status, err := s.Status(ctx)
	if err != nil || status.Id == id {
		return status, err
	}
	return Ask(s.ask).InGroupOf(status)(ctx, g.Peer(status, id))
}

func (s Statuses) findLeader(ctx context.Context, first *raft.Status) (*raft.Status, error) {
	return s.g.survey(Ask(s.ask).within(leaderTimeout)).Leader(ctx, first, s.g.candidates())
}

func (s Statuses) ask(ctx context.Context, member *actor.PID) (*raft.Status, error) {
	g := s.g
	member = g.reachable(member)
	status, err := s.request(g.client, ctx, member)
	if err == nil && g.discover != nil && g.client.IsEmptyReplacement(status) {
		if _, own := g.client.Discovered(); !g.hasTombstone(ctx, member.Address, own, 0) {
			return nil, rafterr.ErrReplaced
		}
	}
	if err == nil {
		g.routes.Record(member.Address, status)
		if g.discover != nil {
			g.discover()
		}
	} else if ctx.Err() == nil {
		g.routes.forget(member.Address)
	}
	return status, err
}

// StatusOf returns the brief status of another member of the same group.
func (g *Group) StatusOf(
	ctx context.Context, own *raft.Status, member *actor.PID,
) (*raft.Status, error) {
	return Ask(g.ask).InGroupOf(own)(ctx, member)
}

// FindLeader returns the leader's brief status. It begins with the status of one member.
func (g *Group) FindLeader(ctx context.Context, first *raft.Status) (*raft.Status, error) {
	return g.Brief().findLeader(ctx, first)
}

// SetLastHeard records addresses at which members are known to run. FindLeader also asks there.
func (g *Group) SetLastHeard(addresses ...string) { g.lastHeard.Store(&addresses) }

// candidates returns the members to ask for a leader, besides those in a status.
func (g *Group) candidates() []*actor.PID {
	if addresses := g.lastHeard.Load(); addresses != nil {
		return append(MembersAt(g.cfg.Name, *addresses...), g.contacts...)
	}
	return g.contacts
}

// Peer returns the PID of member id in status, with the address to dial.
func (g *Group) Peer(status *raft.Status, id uint64) *actor.PID {
	return g.reachable(memberOf(g.cfg.Name, status, id))
}

// reachable returns the PID of member with the address to dial. If member has no address, it uses
// the address of g.entries[0].
func (g *Group) reachable(member *actor.PID) *actor.PID {
	return actor.NewPID(cmp.Or(g.routes.To(member.Address), g.entries[0].Address), member.Id)
}

// ask is an [Ask] for brief statuses.
func (g *Group) ask(ctx context.Context, member *actor.PID) (*raft.Status, error) {
	return g.Brief().ask(ctx, member)
}

func (g *Group) survey(ask Ask) Survey {
	return Survey{Group: g.cfg.Name, Ask: ask, Patience: StatusTimeout, HeadStart: headStart}
}

// discovered returns the members that the client has discovered beyond g.entries, and the id of
// their group. It returns none unless g comes from [ConnectLasting].
func (g *Group) discovered() (members []*actor.PID, group uint64) {
	if g.discover == nil {
		return nil, 0
	}
	return g.client.Discovered()
}

// hasChoice reports whether g knows more than one member to ask for a status.
func (g *Group) hasChoice() bool {
	found, _ := g.discovered()
	return len(g.entries)+len(found) > 1
}

// entryStatus returns a status from g.entries, as chosen by firstStatus. If none of them replies,
// it asks the discovered members. Once g.entries[0] has left the group, it is asked only if no
// other member replies.
func (g *Group) entryStatus(ctx context.Context, ask Ask) (*raft.Status, error) {
	hasLeft := g.discover != nil && g.client.HasFirstLeft()
	if hasLeft {
		if status := g.discoveredStatus(ctx, ask, g.entries[1:]...); status != nil {
			return status, nil
		}
	}
	status, err := g.firstStatus(ctx, g.entries, ask)
	if err != nil && !hasLeft {
		if status := g.discoveredStatus(ctx, ask); status != nil {
			return status, nil
		}
	}
	return status, err
}

// discoveredStatus is like firstStatus, for the given entries followed by the discovered members.
// It returns nil if none replies.
func (g *Group) discoveredStatus(ctx context.Context, ask Ask, entries ...*actor.PID) *raft.Status {
	found, group := g.discovered()
	members := slices.Concat(entries, found)
	if len(members) == 0 {
		return nil
	}
	ask = ask.InGroupOf(&raft.Status{GroupId: group}).within(StatusTimeout)
	status, _ := g.firstStatus(ctx, members, ask) // the caller has its own error to report
	return status
}

// firstStatus returns the status of the first member that knows a leader, or otherwise of any that
// replies. Each member gets StatusTimeout to reply, except the last one, which may take until ctx
// ends.
func (g *Group) firstStatus(
	ctx context.Context, members []*actor.PID, ask Ask,
) (*raft.Status, error) {
	if len(members) == 1 {
		return ask(ctx, members[0])
	}
	limited := func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		if member == members[len(members)-1] {
			return ask(ctx, member)
		}
		return ask.within(StatusTimeout)(ctx, member)
	}
	first, err := g.survey(limited).First(ctx, members, func(s *raft.Status) error {
		if s.Leader == 0 {
			return errNoLeader
		}
		return nil
	})
	if first.Status == nil {
		return nil, err
	}
	return first.Status, nil
}
