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
func (k *keeper) report(ctx context.Context, v View, p Partition, status *raft.Status) error {
	host, isHosted := k.Service.Report(k.partition)
	host.Problems = append(host.Problems, k.failingCopies(v, status)...)
	own := Report{k.Site.System, status.GroupId, votersIn(status), host}
	switch {
	case isHosted:
		return k.reportAsLeader(ctx, v, p, own)
	case p.System == k.Site.System || !isOfOtherGroup(status, p):
		return k.withdraw(ctx, p)
	case v.Running[k.Site.System] && !v.Running[p.Rival.System] && time.Since(k.ledAt) > idlePause:
		// The group with the leader may be the empty one, and this copy the last one with the data.
		// The pause lets a copy find out first that a recovery or a restore has replaced its group.
		return k.proposeReport(ctx, ReportChange{Report: own, IsRival: true})
	}
	return nil
}

func (k *keeper) reportAsLeader(ctx context.Context, v View, p Partition, own Report) error {
	isRival := p.GroupID != own.GroupID && v.Running[p.System] && p.System != own.System
	known := p.Report
	if isRival {
		known = p.Rival
	}
	// Compare the group ID, too. The status is read before the host's report, so an earlier report
	// may lack the ID of a group that had just been bootstrapped.
	if known.System == own.System && known.GroupID == own.GroupID &&
		slices.Equal(known.Voters, own.Voters) && known.Host.Equal(own.Host) {
		return nil
	}
	return k.proposeReport(ctx, ReportChange{Report: own, IsRival: isRival})
}

// isOfOtherGroup reports whether a member belongs to a different group than the catalog's report,
// and is not known to be obsolete.
func isOfOtherGroup(status *raft.Status, p Partition) bool {
	return status.GroupId != 0 && p.GroupID != 0 && status.GroupId != p.GroupID &&
		!raftstatus.Has(status, raft.Problem_REMOVED) &&
		!raftstatus.Has(status, raft.Problem_SUPERSEDED)
}

// withdraw ends this process's report of a partition, if the catalog contains one.
func (k *keeper) withdraw(ctx context.Context, p Partition) error {
	switch k.Site.System {
	case p.System:
		return k.proposeReport(ctx, ReportChange{Report: p.Report, HasEnded: true})
	case p.Rival.System:
		return k.proposeReport(ctx, ReportChange{Report: p.Rival, HasEnded: true, IsRival: true})
	}
	return nil
}

func (k *keeper) proposeReport(ctx context.Context, change ReportChange) error {
	change.Partition, change.Partitions = k.partition, len(k.keepers)
	return k.propose(ctx, Change{Report: &change})
}

// failingCopies returns a problem for each running process whose voter has been unhealthy for a
// while. Only the leader can detect that.
func (k *keeper) failingCopies(v View, status *raft.Status) (problems []string) {
	failingSince := map[string]time.Time{}
	for _, m := range status.Members {
		address := addressOf(m, status)
		if status.Role != raft.Status_LEADER || !m.Voter || raftstatus.IsCopy(status, m) ||
			!v.isRunning(address) {
			continue
		}
		failingSince[address] = cmp.Or(k.failingSince[address], time.Now())
		if time.Since(failingSince[address]) > leaderlessTime {
			problems = append(problems, fmt.Sprintf("the process at %s runs, but has replicas of "+
				"durable grains that are not up to date: see the status of that process", address))
		}
	}
	k.failingSince = failingSince
	return problems
}
