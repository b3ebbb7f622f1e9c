package group

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A Survey asks members of a group for their status concurrently. Any of them may be down, silent,
// out of date, or in another group of this name. Each method waits only as long as its result
// needs, and leaves no request open.
type Survey struct {
	Group string
	Ask   Ask
	// Patience limits the wait for the other members after one has replied, so that a frozen member
	// does not use up the caller's time. With zero, only the context limits the wait.
	Patience time.Duration
	// HeadStart is how long the survey waits for its preferred member alone, before it asks or accepts
	// a different member. First and Leader require it.
	HeadStart time.Duration
}

// Each returns the reply of each member, in their order.
func (s Survey) Each(ctx context.Context, members []*actor.PID) (replies []Reply) {
	r := newRound(ctx, s.Ask)
	r.start(members...)
	r.finish(s.Patience)
	for _, q := range r.requests {
		replies = append(replies, q.Reply)
	}
	return replies
}

// First returns the first of the members whose status passes a check. members must not be empty.
//
// It prefers earlier members, so that repeated calls choose the same one. It asks the others only
// if members[0] fails or uses up its head start. If no status passes, First returns the errors of
// all members, together with the first reply that has a status, if any.
func (s Survey) First(
	ctx context.Context, members []*actor.PID, check func(*raft.Status) error,
) (Reply, error) {
	r := newRound(ctx, s.Ask)
	passes := func(q *request) bool { return q.Status != nil && check(q.Status) == nil }
	if q := r.askAhead(members[0], s.HeadStart); passes(q) {
		return q.Reply, nil
	}
	r.start(members[1:]...)
	for patience := s.Patience; r.next(patience) != nil; {
		if k := slices.IndexFunc(r.requests, passes); k >= 0 {
			if k == 0 || !isAnyOpen(r.requests[1:k]) {
				break
			}
			patience = s.HeadStart
		}
	}
	r.stop()
	var first Reply
	var failures []error
	for _, q := range r.requests {
		switch {
		case passes(q):
			return q.Reply, nil
		case q.Status == nil:
			failures = append(failures, q.Err)
		default:
			failures, first = append(failures, check(q.Status)), cmp.Or(first, q.Reply)
		}
	}
	return first, errors.Join(failures...)
}

// All returns the statuses of a whole group. It asks the contacts, and then the members of the
// newest configuration, until it has asked them all. own is a status that the caller has already,
// and decides which group is meant. If own is nil, the first of the contacts with a status decides.
// A different group of this name counts as a conflict if it answers at a contact. At any other
// address, it only causes a [verdict.StrangerError]. If there is no status at all, All returns the
// errors of all contacts.
func (s Survey) All(
	ctx context.Context, own *raft.Status, contacts []*actor.PID,
) (*verdict.Group, error) {
	r := newRound(ctx, s.Ask)
	if own != nil {
		r.add(memberOf(s.Group, own, own.Id), own)
	}
	r.start(contacts...)
	r.finish(s.Patience)
	var listed []*raft.Status
	var failures []error
	answers, errs := map[uint64]*raft.Status{}, map[uint64]error{}
	for _, q := range r.requests {
		failures = append(failures, q.Err)
		if q.Status != nil {
			listed = append(listed, q.Status)
			answers[q.Status.Id] = cmp.Or(answers[q.Status.Id], q.Status)
		}
	}
	if len(listed) == 0 {
		return nil, errors.Join(failures...)
	}
	for {
		g, asked := verdict.NewGroup(listed[0], answers, listed...), len(r.requests)
		for _, m := range g.Best.Members {
			// The former host of a member that has moved still answers with the member's id.
			if known := g.Answers[m.Id]; known == nil || isElsewhere(known, m) {
				r.follow(memberOf(s.Group, g.Best, m.Id))
			}
		}
		if !isAnyOpen(r.requests) {
			g.Errors = errs
			return g, nil
		}
		r.finish(s.Patience)
		for _, q := range r.requests[asked:] {
			id := IDOf(q.Member)
			known := g.Answers[id]
			if known != nil && (q.Status == nil || q.Status.GroupId != known.GroupId) {
				continue // the member has moved, and its group does not know that yet
			}
			switch errs[id] = q.Err; {
			case g.IsOfAnotherGroup(q.Status):
				errs[id] = verdict.StrangerError{Address: q.Member.Address}
			case q.Status != nil:
				answers[id] = q.Status
			}
		}
	}
}

// isElsewhere reports whether s comes from a different address than the configuration lists for m.
func isElsewhere(s *raft.Status, m *raft.MemberInfo) bool {
	return s.Address != "" && m.Address != "" && s.Address != m.Address
}

// memberOf returns the PID of member id in status. Its address is empty if status lists none.
func memberOf(group string, status *raft.Status, id uint64) *actor.PID {
	address := raftstatus.AddressOf(status, id)
	if id == status.Id { // the configuration may have a former address
		address = cmp.Or(status.Address, address)
	}
	return actor.NewPID(address, raft.Name(group, raft.ID(id)))
}
