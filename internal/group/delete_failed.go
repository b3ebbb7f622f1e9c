package group

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// errTooFewDeleted is the error of a deletion in which too few members are known to have a
// tombstone, so that the others might continue the group.
var errTooFewDeleted = fmt.Errorf("some members are deleted, but a quorum has not confirmed it, "+
	"and could continue the group, so repeat the deletion where a member is left: %w",
	raft.ErrUnknown)

// deleteFailed deletes one failed voter of a group that cannot elect a leader without its failed
// voters. For any other group, it returns errNoLeader.
func (d *Deletion) deleteFailed(ctx context.Context) error {
	var statuses []*raft.Status
	for _, reply := range d.statuses(ctx, d.known) {
		if reply.Status != nil {
			statuses = append(statuses, reply.Status)
			d.record(reply.Status)
		}
	}
	failed, newest := blockingFailures(statuses)
	if len(failed) > 0 {
		d.newest, d.hasFoundLeader = newest, false
		d.isPartial.Store(true)
	}
	err := errNoLeader
	for _, s := range failed {
		limited, cancel := context.WithTimeout(ctx, leaderTimeout)
		err = d.request(limited, s.Address, s.Incarnation, true) // a dry run first
		cancel()
		if err != nil {
			continue
		}
		if err = d.deleteDecisive(ctx, s, false); err == nil {
			break
		}
	}
	return err
}

// ConfirmDeletion returns an error if a majority of the voters in s may still have their data. It
// asks only the doubtful members for their tombstones, and assumes that the others are deleted.
func (g *Group) ConfirmDeletion(
	ctx context.Context, s *raft.Status, doubtful []*raft.MemberInfo,
) error {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	var left atomic.Int64
	var questions sync.WaitGroup
	for _, m := range doubtful {
		questions.Go(func() {
			isVoter := raftstatus.Member(s, m.Id).GetVoter()
			if isVoter && !g.hasTombstone(ctx, m.Address, s.GroupId, m.Incarnation) {
				left.Add(1)
			}
		})
	}
	questions.Wait()
	if int(left.Load()) > len(raftstatus.Voters(s))/2 {
		return errTooFewDeleted
	}
	return nil
}

// IsPartial reports whether some members may have a tombstone, although too few are known to have
// one for the group to be deleted.
func (d *Deletion) IsPartial() bool { return d.isPartial.Load() }

// blockingFailures returns the failed voters if the other voters are not a majority. It also
// returns the status with the newest list of voters. A failed member may have missed membership
// changes, so it returns nothing unless a majority of the voters has replied, and none knows a
// leader.
func blockingFailures(statuses []*raft.Status) (failed []*raft.Status, newest *raft.Status) {
	hasLeader := func(s *raft.Status) bool { return s.Leader != 0 }
	if len(statuses) == 0 || slices.ContainsFunc(statuses, hasLeader) {
		return nil, nil
	}
	newest = slices.MaxFunc(statuses, func(a, b *raft.Status) int {
		return cmp.Or(cmp.Compare(a.CommitIndex, b.CommitIndex),
			cmp.Compare(a.LastIndex, b.LastIndex))
	})
	replied := 0
	for _, s := range statuses {
		if m := raftstatus.Member(newest, s.Id); m.GetVoter() && raftstatus.IsIncarnation(m, s) {
			replied++
			if raftstatus.Has(s, raft.Problem_STOPPED) {
				failed = append(failed, s)
			}
		}
	}
	voters := len(raftstatus.Voters(newest))
	if replied <= voters/2 || voters-len(failed) > voters/2 {
		return nil, nil
	}
	return failed, newest
}
