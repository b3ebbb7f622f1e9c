package dial

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/wire/rafterr"
)

// A GroupClient is a client of a running group.
type GroupClient struct {
	*raft.Client
	Connection
	System *actor.ActorSystem
	Group  string
	Ctx    context.Context // ends after the timeout
	Routes *group.Routes
	// AskStatus calls Client.Status, and records the member's address in Routes.
	AskStatus func(context.Context, *actor.PID) (*raft.Status, error)
}

// Member returns the raft actor of a member. The id 0 is any member at the address.
func (c *GroupClient) Member(address string, id uint64) *actor.PID {
	return actor.NewPID(address, raft.Name(c.Group, raft.ID(id)))
}

// Survey returns a [group.Survey], which asks members for their status. It prefers the answers in
// the order of --at, and waits up to c.Patience() for a preferred or slow member.
func (c *GroupClient) Survey() group.Survey {
	return group.Survey{
		Group: c.Group, Ask: c.AskStatus, Patience: c.Patience(), HeadStart: c.Patience(),
	}
}

// First returns the first member in --at whose status passes a check, and that status.
func (c *GroupClient) First(check func(*raft.Status) error) (*actor.PID, *raft.Status, error) {
	r, err := c.Survey().First(c.Ctx, group.MembersAt(c.Group, c.At...), check)
	if err != nil {
		return nil, nil, err
	}
	return c.Member(r.Member.Address, r.Status.Id), r.Status, nil
}

// Statuses asks the members in --at for their status, and then all other members. It takes at most
// --timeout.
func (c *GroupClient) Statuses(ctx context.Context) (*verdict.Group, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	g, err := c.Survey().All(ctx, nil, group.MembersAt(c.Group, c.At...))
	if err == nil {
		return c.withMoved(ctx, g), nil
	}
	if rafterr.FailureOf(err) == nil {
		return nil, err
	}
	// The members in --at have failed, but the group may work without them. Their last status lists
	// the other members, so ask those.
	failed := group.Connect(c.System, group.Config{Name: c.Group, Contacts: c.At})
	defer failed.Disconnect()
	limited, cancelLast := context.WithTimeout(ctx, c.Patience())
	defer cancelLast()
	last, _ := failed.LastStatus(limited)
	var others []string
	for _, m := range last.GetMembers() {
		others = append(others, c.Routes.To(m.Address))
	}
	survey := c.Survey()
	survey.Ask = survey.Ask.InGroupOf(last)
	if g, _ := survey.All(ctx, nil, group.MembersAt(c.Group, others...)); g != nil {
		return g, nil
	}
	return nil, err
}

// withMoved searches for the members that have not answered, in case members have swapped their
// addresses. It repeats the survey, and also asks each address at which the expected member no
// longer runs. It returns the result with more answers.
func (c *GroupClient) withMoved(ctx context.Context, g *verdict.Group) *verdict.Group {
	if len(g.Errors) == 0 {
		return g
	}
	at := slices.Clone(c.At)
	for _, m := range g.Best.Members {
		isAbsent := errors.Is(g.Errors[m.Id], raft.ErrStopped) && !g.HasFailed(m.Id)
		hasMoved := cmp.Or(g.Answers[m.Id].GetAddress(), m.Address) != m.Address
		if (isAbsent || hasMoved) && m.Address != "" && !slices.Contains(at, m.Address) {
			at = append(at, m.Address)
		}
	}
	if len(at) == len(c.At) {
		return g
	}
	survey := c.Survey()
	survey.Ask = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		s, err := c.AskStatus(ctx, member)
		if g.IsOfAnotherGroup(s) && !slices.Contains(c.At, member.Address) {
			return nil, verdict.StrangerError{Address: member.Address}
		}
		return s, err
	}
	again, err := survey.All(ctx, g.Own, group.MembersAt(c.Group, at...))
	if err != nil || len(again.Answers) <= len(g.Answers) {
		return g
	}
	return again
}
