package group

import (
	"cmp"
	"context"
	"errors"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// errTooFewDeleted ends the deletion of a failed group between its tombstones.
var errTooFewDeleted = errors.New("some failed members are deleted, but the others could " +
	"continue the group if they were opened again")

// deleteFailed deletes the failed voters of a group that cannot elect a leader without them, until
// the others are no majority even after a restart. For any other group, it returns errNoLeader.
func (d *Deletion) deleteFailed(ctx context.Context) error {
	var statuses []*raft.Status
	for _, reply := range d.statuses(ctx, d.known) {
		if reply.Status != nil {
			statuses = append(statuses, reply.Status)
			d.record(reply.Status)
		}
	}
	failed, voters := blockingFailures(statuses)
	err, left := errNoLeader, voters
	defer func() { d.isPartial.Store(left < voters && left > voters/2) }()
	d.isPartial.Store(len(failed) > 0)
	for _, s := range failed {
		if err = d.deleteDecisive(ctx, s, false); err != nil {
			continue
		}
		if left--; left <= voters/2 {
			return nil
		}
		ctx = context.WithoutCancel(ctx)
	}
	if left < voters {
		return errors.Join(errTooFewDeleted, err)
	}
	return err
}

// IsPartial reports whether some members may have a tombstone, although the group can go on.
func (d *Deletion) IsPartial() bool { return d.isPartial.Load() }

// blockingFailures returns the failed voters if the others are no majority. A failed member may
// have missed changes, so a majority of the voters must have replied, and none may have a leader.
func blockingFailures(statuses []*raft.Status) (failed []*raft.Status, voters int) {
	hasLeader := func(s *raft.Status) bool { return s.Leader != 0 }
	if len(statuses) == 0 || slices.ContainsFunc(statuses, hasLeader) {
		return nil, 0
	}
	newest := slices.MaxFunc(statuses, func(a, b *raft.Status) int {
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
	voters = len(raftstatus.Voters(newest))
	if replied <= voters/2 || voters-len(failed) > voters/2 {
		return nil, 0
	}
	return failed, voters
}
