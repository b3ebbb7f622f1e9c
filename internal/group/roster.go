package group

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A roster lists the members of a group that is being deleted, and asks them for their status. The
// deletion needs its own list, because the group's configuration shrinks meanwhile, and a new group
// of the same name may appear at the same addresses.
type roster struct {
	// via sends the requests. It does not depend on the member in this process, which is removed
	// like the others.
	via *Group
	// isOwnDeleted reports whether the member in this process has ended as deleted, or is about to.
	isOwnDeleted func() bool
	// groupID is zero until a known member has reported it.
	groupID uint64
	// known are all members that the group has had since the deletion began.
	known []*raft.MemberInfo
	disks diskFaults
}

// record adds the member with the status s, and the members that s lists, to r.known.
func (r *roster) record(s *raft.Status) {
	r.groupID = cmp.Or(r.groupID, s.GroupId)
	self := &raft.MemberInfo{Id: s.Id, Address: s.Address, Incarnation: s.Incarnation}
	for _, member := range append([]*raft.MemberInfo{self}, s.Members...) {
		isIt := func(k *raft.MemberInfo) bool { return k.Id == member.Id }
		if k := slices.IndexFunc(r.known, isIt); k < 0 {
			r.known = append(r.known, member)
		} else if r.known[k].Incarnation == 0 {
			r.known[k] = member
		}
	}
}

// recordRemoved adds to r.known the members at the contacts that an earlier, interrupted deletion
// has removed. They might never find a tombstone by themselves, because the port of a process
// closes with its last member.
func (r *roster) recordRemoved(ctx context.Context) {
	others := slices.DeleteFunc(slices.Clone(r.via.contacts), func(contact *actor.PID) bool {
		isThere := func(m *raft.MemberInfo) bool { return m.Address == contact.Address }
		return slices.ContainsFunc(r.known, isThere)
	})
	for _, reply := range (Survey{Ask: r.ask(StatusTimeout)}).Each(ctx, others) {
		if s := reply.Status; raftstatus.Has(s, raft.Problem_REMOVED) {
			r.record(&raft.Status{Id: s.Id, Address: s.Address, Incarnation: s.Incarnation})
		}
	}
}

// identify records the incarnation of a member that has stored nothing for the leader yet, such as
// one that waits for its first snapshot. That member does not know the group id, so it finds no
// tombstone by itself. Once the member in this process has ended, it would also look like a member
// of a new group.
func (r *roster) identify(ctx context.Context, m *raft.MemberInfo) {
	if m.Incarnation != 0 || m.MatchIndex != 0 || m.Contact != raft.MemberInfo_REACHABLE {
		return
	}
	if reply := r.statuses(ctx, []*raft.MemberInfo{m})[0]; reply.Err == nil {
		r.record(reply.Status)
	}
}

// statuses returns the reply of each of these members.
func (r *roster) statuses(ctx context.Context, members []*raft.MemberInfo) []Reply {
	return Survey{Ask: r.ask(StepTimeout)}.Each(ctx, r.pids(members))
}

func (r *roster) findLeader(ctx context.Context) (*raft.Status, error) {
	known, anyStatus := r.pids(r.known), func(*raft.Status) error { return nil }
	first, err := r.via.survey(r.ask(StepTimeout)).First(ctx, known, anyStatus)
	if err != nil {
		return nil, errNoLeader
	}
	r.groupID = cmp.Or(r.groupID, first.Status.GroupId)
	survey := r.via.survey(r.ask(leaderTimeout))
	survey.Patience = StepTimeout
	return survey.Leader(ctx, first.Status, append(known, r.via.contacts...))
}

// ask returns an Ask that fails for a member that belongs to a different group by now. For a member
// that has failed, the Ask returns its last status. It also records disk faults.
func (r *roster) ask(timeout time.Duration) Ask {
	ask := Ask(r.via.askAlsoFailed).within(timeout).only(r.isOfGroup)
	return func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		s, err := ask(ctx, member)
		if err == nil {
			r.disks.record(s)
		}
		return s, err
	}
}

func (r *roster) pids(members []*raft.MemberInfo) (pids []*actor.PID) {
	for _, m := range members {
		pids = append(pids, actor.NewPID(m.Address, raft.Name(r.via.Name(), raft.ID(m.Id))))
	}
	return pids
}

// isOfGroup reports whether s comes from the group that is being deleted. A program may already
// have opened a new group of the same name.
func (r *roster) isOfGroup(s *raft.Status) bool {
	known := raftstatus.Member(&raft.Status{Members: r.known}, s.Id)
	switch {
	case s.GroupId != 0 && r.groupID != 0:
		return s.GroupId == r.groupID
	case s.GroupId != 0: // compare incarnations: a new group may reuse the member IDs
		return known.GetIncarnation() == s.Incarnation
	}
	// An unknown incarnation matches any storage. That is unsafe once the member in this process
	// has ended, because the program may then have opened a new group.
	return known != nil && raftstatus.IsIncarnation(known, s) &&
		(known.Incarnation != 0 || !r.isOwnDeleted())
}
