package copies

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// report keeps the catalog's reports of a partition up to date, as far as they concern this
// process.
func (r *replicaManager) report(
	ctx context.Context, v View, p Partition, status *raft.Status,
) error {
	served, isServed := r.Service.Report(r.partition)
	served.Problems = append(served.Problems, r.failingCopies(v, status)...)
	own := Report{r.Site.System, status.GroupId, votersIn(status), served}
	switch {
	case isServed:
		return r.reportAsLeader(ctx, v, p, own)
	case p.System == r.Site.System || !isOfOtherGroup(status, p):
		return r.withdraw(ctx, p)
	case v.Running[r.Site.System] && !v.Running[p.Rival.System] && time.Since(r.ledAt) > idlePause:
		// The group with the leader may be the empty one, and this copy the last one with the data.
		// The pause lets a copy find out first that a recovery or a restore has replaced its group.
		return r.proposeReport(ctx, ReportChange{Report: own, IsRival: true})
	}
	return nil
}

func (r *replicaManager) reportAsLeader(
	ctx context.Context, v View, p Partition, own Report,
) error {
	isRival := p.GroupID != own.GroupID && v.Running[p.System] && p.System != own.System
	known := p.Report
	if isRival {
		known = p.Rival
	}
	// Compare the group ID, too. The status is read before the service's report, so an earlier
	// report may lack the ID of a group that had just been bootstrapped.
	if known.System == own.System && known.GroupID == own.GroupID &&
		slices.Equal(known.Voters, own.Voters) && known.Host.Equal(own.Host) {
		return nil
	}
	return r.proposeReport(ctx, ReportChange{Report: own, IsRival: isRival})
}

// isOfOtherGroup reports whether a member belongs to a different group than the catalog's report,
// and is not known to be obsolete.
func isOfOtherGroup(status *raft.Status, p Partition) bool {
	return status.GroupId != 0 && p.GroupID != 0 && status.GroupId != p.GroupID &&
		!raftstatus.Has(status, raft.Problem_REMOVED) &&
		!raftstatus.Has(status, raft.Problem_SUPERSEDED)
}

// withdraw ends this process's report of a partition, if the catalog contains one.
func (r *replicaManager) withdraw(ctx context.Context, p Partition) error {
	switch r.Site.System {
	case p.System:
		return r.proposeReport(ctx, ReportChange{Report: p.Report, HasEnded: true})
	case p.Rival.System:
		return r.proposeReport(ctx, ReportChange{Report: p.Rival, HasEnded: true, IsRival: true})
	}
	return nil
}

func (r *replicaManager) proposeReport(ctx context.Context, change ReportChange) error {
	change.Partition, change.Partitions = r.partition, len(r.replicas)
	return r.propose(ctx, Change{Report: &change})
}

// failingCopies returns a problem for each running process whose voter has been unhealthy for a
// while. Only the leader can detect that.
func (r *replicaManager) failingCopies(v View, status *raft.Status) (problems []string) {
	failingSince := map[string]time.Time{}
	for _, m := range status.Members {
		address := addressOf(m, status)
		if status.Role != raft.Status_LEADER || !m.Voter || raftstatus.IsCopy(status, m) ||
			!v.isRunning(address) {
			continue
		}
		failingSince[address] = cmp.Or(r.failingSince[address], time.Now())
		if time.Since(failingSince[address]) > leaderlessTime {
			problems = append(problems, fmt.Sprintf("the process at %s runs, but has replicas of "+
				"durable grains that are not up to date: see the status of that process", address))
		}
	}
	r.failingSince = failingSince
	return problems
}
