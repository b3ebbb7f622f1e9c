package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/raftpb"
)

// A deletion first removes all members but one, by ordinary changes. From then on, no set of the
// others can elect a leader, whatever they have missed, and whichever release they run. The
// tombstone of the last member then deletes the group, in one durable step. Before it, a failure
// leaves a smaller group that works. After it, the others delete their data: on request, or when
// their probe finds a tombstone.
type deletion struct {
	// via does not depend on the member in this process, which is removed like the others.
	via *Group
	// isOwnDeleted reports whether that member has ended as deleted.
	isOwnDeleted func() bool
	// groupID is zero until a known storage has told it.
	groupID uint64
	// known are all members that the group has had since the deletion began.
	known []*raft.MemberInfo
	// hasBegun: a request may have changed the group.
	hasBegun bool
	// cause is the error of the last step that has failed before the context ended, or nil.
	cause error
}

// ErrDeleted is the reason why a member of a deleted group has ended.
var ErrDeleted = errors.New("raftactor: the group was deleted")

// Delete deletes the group. It returns the members that still have their data. With force, it needs
// no leader, and deletes only the members that reply.
func (g *Group) Delete(ctx context.Context, force bool) (missed []*raft.MemberInfo, err error) {
	missed, err = g.DeleteWithOwn(ctx, force, func() bool { return false })
	return missed, g.DeletionError(err)
}

// DeletionError adds the operation to an error that is not nil.
func (g *Group) DeletionError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("raftactor: deleting the group %q: %w", g.cfg.Name, err)
}

// DeleteWithOwn is Delete for a process that may have a member, which then ends with [ErrDeleted].
// isOwnDeleted reports whether it has. The error lacks the operation.
func (g *Group) DeleteWithOwn(
	ctx context.Context, force bool, isOwnDeleted func() bool,
) ([]*raft.MemberInfo, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.running, func() {
		if !errors.Is(g.Err(), ErrDeleted) { // Close waits for the deletion
			cancel()
		}
	})()
	first, err := g.Status(ctx)
	if err != nil {
		return nil, err
	}
	d := &deletion{via: New(g.system, g.cfg), isOwnDeleted: isOwnDeleted}
	d.via.Enter(g.PID())
	defer d.via.Disconnect()
	d.record(first)
	if !force {
		err = d.deleteLast(ctx)
	}
	if err != nil {
		return nil, err
	}
	missed, err := d.deleteOthers(ctx)
	if force && len(missed) == len(d.known) {
		return nil, err
	}
	return missed, nil
}

// record adds a member, and those that it lists, to the known ones.
func (d *deletion) record(s *raft.Status) {
	d.groupID = cmp.Or(d.groupID, s.GroupId)
	self := &raft.MemberInfo{Id: s.Id, Address: s.Address, Incarnation: s.Incarnation}
	for _, member := range append([]*raft.MemberInfo{self}, s.Members...) {
		isIt := func(k *raft.MemberInfo) bool { return k.Id == member.Id }
		if k := slices.IndexFunc(d.known, isIt); k < 0 {
			d.known = append(d.known, member)
		} else if d.known[k].Incarnation == 0 {
			d.known[k] = member
		}
	}
}

// deleteLast takes steps until the group is deleted.
func (d *deletion) deleteLast(ctx context.Context) error {
	for {
		if isDone, err := d.repeatStep(ctx); isDone || err != nil {
			return err
		}
	}
}

// repeatStep repeats a step until it succeeds. Its error ends the deletion.
func (d *deletion) repeatStep(ctx context.Context) (isDone bool, err error) {
	for range async.Attempts(ctx, PauseMin, PauseMax) {
		switch isDone, err := d.step(ctx); {
		case isDone, err == nil:
			return isDone, nil
		case errors.Is(err, raft.ErrDenied), errors.Is(err, errCannotDelete):
			return false, d.explain(err)
		case d.isOwnDeleted(): // by another deletion, before this one has learned the group's id
			return false, ErrDeleted
		case ctx.Err() == nil || d.cause == nil:
			d.cause = err
		}
	}
	return false, fmt.Errorf("%w: %w", ctx.Err(), d.explain(d.cause))
}

// explain adds the outcome of the whole deletion to the error of a step.
func (d *deletion) explain(err error) error {
	switch {
	case d.hasBegun:
		return fmt.Errorf("%v; the group may have lost members, so repeat the deletion: %w", err,
			raft.ErrUnknown)
	case errors.Is(err, raft.ErrDenied):
		return err
	}
	return fmt.Errorf("%v: %w", err, raft.ErrNotApplied)
}

// step removes a member, or deletes the last one.
func (d *deletion) step(ctx context.Context) (isDone bool, err error) {
	leader, err := d.findLeader(ctx)
	if err != nil { // an earlier attempt may have succeeded
		return d.via.FindsTombstone(ctx, d.groupID, d.known), err
	}
	d.record(leader)
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	last, err := d.chooseLast(ctx, leader)
	if err != nil {
		return false, err
	}
	// A client would repeat these requests, also to a new group of this name.
	system, to := d.via.system, d.via.Peer(leader, leader.Id)
	if last != leader.Id {
		_, err = askActor[*raftpb.LeadershipTransferred](ctx, system, to, errNoLeader,
			&raftpb.TransferLeadership{Target: last, Direct: true, GroupId: d.groupID})
		return false, err
	}
	d.hasBegun = true
	if next := d.nextToRemove(ctx, leader); next != nil {
		_, err = askActor[*raftpb.MembersChanged](ctx, system, to, errNoLeader,
			&raftpb.ChangeMembers{
				Change: raftpb.ChangeMembers_REMOVE, Id: next.Id, Direct: true, GroupId: d.groupID,
			})
		if keeper.IsNotAMember(err) {
			err = nil
		}
		return false, err
	}
	_, err = ask[*raftpb.MemberDeleted](ctx, system, leader.Address, &raftpb.DeleteMember{
		Group: d.via.Name(), Incarnation: leader.Incarnation,
		OnlyIfAlone: true, // others may have joined meanwhile
	})
	if err == nil {
		d.known = slices.DeleteFunc(d.known, func(k *raft.MemberInfo) bool { return k.Id == last })
	}
	return err == nil, err
}

func (d *deletion) findLeader(ctx context.Context) (*raft.Status, error) {
	failure := errNoLeader
	for _, member := range d.known {
		s, err := d.statusOf(ctx, member)
		if err != nil {
			continue
		}
		d.groupID = cmp.Or(d.groupID, s.GroupId)
		if s, failure = d.via.FindLeader(ctx, s); failure == nil && d.isOfGroup(s) {
			return s, nil
		}
		failure = cmp.Or(failure, errNoLeader)
	}
	return nil, failure
}

// statusOf returns the status of a member, unless that belongs to another group by now.
func (d *deletion) statusOf(ctx context.Context, member *raft.MemberInfo) (*raft.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, StepTimeout)
	defer cancel()
	s, err := d.via.client.Status(ctx, d.via.Peer(&raft.Status{
		Group: d.via.Name(), Members: d.known,
	}, member.Id))
	if err == nil && !d.isOfGroup(s) {
		return nil, fmt.Errorf("%s has another group of this name", member.Address)
	}
	return s, err
}

// isOfGroup reports whether a status is of the group that is deleted. A program may have opened a
// new group of its name already.
func (d *deletion) isOfGroup(s *raft.Status) bool {
	known := raftstatus.Member(&raft.Status{Members: d.known}, s.Id)
	switch {
	case s.GroupId != 0 && d.groupID != 0:
		return s.GroupId == d.groupID
	case s.GroupId != 0: // an ID does not prove it: the new group has the same founders
		return known.GetIncarnation() == s.Incarnation
	}
	// Any storage matches an unknown incarnation, but a new group may follow the own member's end.
	return known != nil && raftstatus.IsIncarnation(known, s) &&
		(known.Incarnation != 0 || !d.isOwnDeleted())
}

var errCannotDelete = errors.New("no voter can delete its data")

// chooseLast returns the voter that stays to the end: the leader, unless its process cannot delete
// members.
func (d *deletion) chooseLast(ctx context.Context, leader *raft.Status) (uint64, error) {
	cause := d.request(ctx, leader.Address, leader.Incarnation, true)
	if !errors.Is(cause, errNoAgent) && !errors.Is(cause, raft.ErrFailedPrecondition) {
		return leader.Id, cause
	}
	for _, m := range leader.Members {
		isCandidate := m.Voter && m.Id != leader.Id && m.Contact == raft.MemberInfo_REACHABLE
		if isCandidate && d.request(ctx, m.Address, m.Incarnation, true) == nil {
			return m.Id, nil
		}
	}
	return 0, fmt.Errorf("%w: %v", errCannotDelete, cause)
}

// nextToRemove returns a member other than the leader, or nil. Learners come first, because they
// would take the free votes. Silent voters follow, because the others need a running majority. A
// leader notices a silence late, above all while it pauses, so each voter has to reply now.
func (d *deletion) nextToRemove(ctx context.Context, leader *raft.Status) *raft.MemberInfo {
	others := slices.DeleteFunc(slices.Clone(leader.Members), func(m *raft.MemberInfo) bool {
		return m.Id == leader.Id
	})
	isLearner := func(m *raft.MemberInfo) bool { return !m.Voter }
	isSilent := func(m *raft.MemberInfo) bool { return m.Contact != raft.MemberInfo_REACHABLE }
	if k := slices.IndexFunc(others, isLearner); k >= 0 {
		return others[k]
	}
	if k := slices.IndexFunc(others, isSilent); k >= 0 {
		return others[k]
	}
	if len(others) == 0 {
		return nil
	}
	_, failures := d.statusesOf(ctx, others)
	return others[max(0, slices.IndexFunc(failures, func(err error) bool { return err != nil }))]
}

// statusesOf asks members at the same time.
func (d *deletion) statusesOf(
	ctx context.Context, members []*raft.MemberInfo,
) (statuses []*raft.Status, failures []error) {
	statuses, failures = make([]*raft.Status, len(members)), make([]error, len(members))
	var all sync.WaitGroup
	for k, member := range members {
		all.Go(func() { statuses[k], failures[k] = d.statusOf(ctx, member) })
	}
	all.Wait()
	return statuses, failures
}

// deleteOthers deletes the known members, and returns those for which that has failed.
func (d *deletion) deleteOthers(ctx context.Context) (missed []*raft.MemberInfo, err error) {
	statuses, failures := d.statusesOf(ctx, d.known) // before the own member ends: see isOfGroup
	var all sync.WaitGroup
	for k, member := range d.known {
		if failures[k] == nil {
			all.Go(func() {
				limited, cancel := context.WithTimeout(ctx, leaderTimeout)
				defer cancel()
				failures[k] = d.request(limited, member.Address, statuses[k].Incarnation, false)
			})
		}
	}
	all.Wait()
	for k, member := range d.known {
		if failures[k] != nil {
			missed = append(missed, member)
		}
	}
	isSame := func(a, b error) bool { return a != nil && b != nil && a.Error() == b.Error() }
	return missed, errors.Join(slices.CompactFunc(failures, isSame)...) // such as a denial
}

func (d *deletion) request(
	ctx context.Context, address string, incarnation uint64, isDryRun bool,
) error {
	_, err := ask[*raftpb.MemberDeleted](ctx, d.via.system, address,
		&raftpb.DeleteMember{Group: d.via.Name(), Incarnation: incarnation, DryRun: isDryRun})
	return err
}

// FindsTombstone reports whether a group is deleted in the process of a member or of a contact.
func (g *Group) FindsTombstone(
	ctx context.Context, groupID uint64, members []*raft.MemberInfo,
) bool {
	incarnations := map[string]uint64{} // by address
	for _, contact := range g.contacts {
		incarnations[contact.Address] = 0
	}
	for _, other := range members {
		incarnations[other.Address] = other.Incarnation
	}
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	var questions sync.WaitGroup
	var isFound atomic.Bool
	for address, incarnation := range incarnations {
		if groupID == 0 && incarnation == 0 {
			continue
		}
		questions.Go(func() {
			reply, _ := ask[*raftpb.Deletion](ctx, g.system, address,
				&raftpb.GetDeletion{Group: g.cfg.Name, GroupId: groupID, Incarnation: incarnation})
			if reply.GetDeleted() {
				isFound.Store(true)
				cancel()
			}
		})
	}
	questions.Wait()
	return isFound.Load()
}
