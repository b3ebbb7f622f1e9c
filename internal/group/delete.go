package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/raftpb"
)

// A deletion first removes all members but one, by ordinary changes. From then on, no set of the
// others can elect a leader, whatever they have missed, and whichever release they run. The
// tombstone of the last member then deletes the group, in one durable step. Before it, a failure
// leaves a smaller group that works. After it, the others delete their data: on request, or when
// their probe finds a tombstone.
type deletion struct {
	roster
	// hasBegun: a request may have changed the group.
	hasBegun bool
	// cause is the error of the last step that has failed before the context ended, or nil.
	cause error
}

// ErrDeleted is the reason why a member of a deleted group has ended.
var ErrDeleted = errors.New("raftactor: the group was deleted")

// DeletionError adds the operation to an error that is not nil.
func (g *Group) DeletionError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("raftactor: deleting the group %q: %w", g.cfg.Name, err)
}

// DeleteWithOwn is [Outsider.Delete] for a process that may have a member, which then ends with
// [ErrDeleted]. isOwnDeleted reports whether it has. The error lacks the operation.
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
	d := &deletion{roster: roster{via: New(g.system, g.cfg), isOwnDeleted: isOwnDeleted}}
	d.via.Enter(g.entries[0])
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
	hasFailed := func(r Reply) bool { return r.Err != nil }
	return others[max(0, slices.IndexFunc(d.statuses(ctx, others), hasFailed))]
}

// deleteOthers deletes the known members, and returns those for which that has failed.
func (d *deletion) deleteOthers(ctx context.Context) (missed []*raft.MemberInfo, err error) {
	replies := d.statuses(ctx, d.known) // before the own member ends: see isOfGroup
	failures := make([]error, len(replies))
	var all sync.WaitGroup
	for k, member := range d.known {
		status := replies[k].Status
		failures[k] = replies[k].Err
		if status != nil {
			all.Go(func() {
				limited, cancel := context.WithTimeout(ctx, leaderTimeout)
				defer cancel()
				failures[k] = d.request(limited, member.Address, status.Incarnation, false)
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
