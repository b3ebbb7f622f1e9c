package group

import (
	"cmp"
	"context"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// An address does not identify a member. A leader does not record a member's new address while the
// configuration lists another member at that address. So after two members have exchanged their
// addresses, the configuration names the wrong member at each of them, until an operator moves one.

// checkAddress returns an error if m, a member in the leader's configuration, answers only from a
// different address, or if a different member answers from m's address. It waits only for the
// members that the leader reaches, so that a lost process costs no time.
func (g *Group) checkAddress(ctx context.Context, leader *raft.Status, m *raft.MemberInfo) error {
	if m.Id == leader.Id && m.Address == leader.Address {
		return nil
	}
	timeout := min(StatusTimeout, patienceWithin(ctx))
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r := newRound(ctx, Ask(g.ask).InGroupOf(leader))
	defer r.stop()
	awaited := map[uint64]bool{}
	for _, other := range leader.Members {
		r.follow(MembersAt(g.cfg.Name, other.Address)...)
		if other.Contact == raft.MemberInfo_REACHABLE {
			awaited[other.Id] = true
		}
	}
	r.follow(g.candidates()...)
	var moved error // keep waiting: the address may only be spelled differently
	for len(awaited) > 0 || moved != nil {
		q := r.next(0)
		if q == nil {
			break
		}
		s, known := q.Status, raftstatus.Member(leader, q.Status.GetId())
		if known == nil || !raftstatus.IsIncarnation(known, s) {
			continue
		}
		delete(awaited, s.Id)
		switch isThere := q.Member.Address == m.Address; {
		case isThere && s.Id == m.Id:
			return nil
		case isThere:
			return movedError(known, m.Address)
		case s.Id == m.Id && cmp.Or(s.Address, m.Address) != m.Address:
			moved = movedError(known, s.Address)
		}
	}
	return moved
}

// checkArrival returns an error if a member of the leader's configuration answers from an address
// that the configuration does not list yet.
func (g *Group) checkArrival(ctx context.Context, leader *raft.Status, address string) error {
	timeout := min(StatusTimeout, patienceWithin(ctx))
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	s, _ := g.ask(ctx, MembersAt(g.cfg.Name, address)[0])
	known := raftstatus.Member(leader, s.GetId())
	if known == nil || !raftstatus.IsIncarnation(known, s) || s.Address != address {
		return nil
	}
	return movedError(known, address)
}

func movedError(m *raft.MemberInfo, runsAt string) error {
	return fmt.Errorf("%w: member %d runs at %s, but the group knows it at %s, so the address may "+
		"name the wrong member: remove the member by its ID, or end ADDRESS_CHANGED first: if it "+
		"lasts, start member %[2]d at an unused address once", raft.ErrFailedPrecondition, m.Id,
		runsAt, m.Address)
}
