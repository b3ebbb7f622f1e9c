package group

import (
	"cmp"
	"context"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// deleteFailed deletes a failed voter of a group that cannot elect a leader without its failed
// voters. That tombstone deletes the group. For any other group, it returns errNoLeader.
func (d *Deletion) deleteFailed(ctx context.Context) error {
	var statuses []*raft.Status
	for _, reply := range d.statuses(ctx, d.known) {
		if reply.Status != nil {
			statuses = append(statuses, reply.Status)
			d.record(reply.Status)
		}
	}
	err := errNoLeader
	for _, s := range blockingFailures(statuses) {
		if err = d.deleteDecisive(ctx, s, false); err == nil {
			break
		}
	}
	return err
}

// blockingFailures returns the failed voters if the others are no majority. A failed member may
// have missed changes, so a majority of the voters must have replied, and none may have a leader.
func blockingFailures(statuses []*raft.Status) (failed []*raft.Status) {
	hasLeader := func(s *raft.Status) bool { return s.Leader != 0 }
	if len(statuses) == 0 || slices.ContainsFunc(statuses, hasLeader) {
		return nil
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
	voters := len(raftstatus.Voters(newest))
	if replied <= voters/2 || voters-len(failed) > voters/2 {
		return nil
	}
	return failed
}
