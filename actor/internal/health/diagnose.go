package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// configProblems returns a problem for each mismatch between the member's settings and its group
// that may cause a fault later.
func configProblems(c config.Config, s *raftpb.Status) (found []*raftpb.Problem) {
	if len(c.Members) == 1 && len(s.Members) > 1 {
		found = append(found, core.NewProblem(raftpb.Problem_LONE_FOUNDER, s.Id,
			"member %d has bootstrapped the group alone, and the group now has %d members: if "+
				"this storage were lost, the member would bootstrap a second group; start it with "+
				"Options.ID and Options.Join, or without Config.Members", c.ID, len(s.Members)))
	}
	m := raftstatus.Member(s, uint64(c.ID))
	if m != nil && s.Address != "" && m.Address != s.Address {
		known := "knows it at " + m.Address
		// A restore from a backup, for example, leaves the address empty.
		if m.Address == "" {
			known = "has no address for it"
		}
		found = append(found, core.NewProblem(raftpb.Problem_ADDRESS_CHANGED, s.Id,
			"this member runs at %s, but the group %s until the leader has recorded the new "+
				"address", s.Address, known))
	}
	return found
}

// skipProblems returns a SKIPPING problem for each index that is configured to be skipped and is
// still in the log. The operator must keep the setting even if a snapshot covers the index: as the
// leader, this member would still send the command from its log to a peer with an empty storage.
func skipProblems(s *raftpb.Status, skips []node.Index) (found []*raftpb.Problem) {
	for _, index := range skips {
		if uint64(index) >= s.FirstIndex {
			found = append(found, core.NewProblem(raftpb.Problem_SKIPPING, 0,
				"index %d is set to be skipped, and this member's log is not compacted beyond "+
					"it: when all members are up and agree, request a snapshot of each (raftctl "+
					"snapshot), and remove the setting when none has this problem", index))
		}
	}
	return found
}

// awaitedVoters returns the end of the NO_LEADER text, which lists the voters and the quorum size.
// It returns "" if the member knows no voters.
func awaitedVoters(s *raftpb.Status) string {
	var voters []string
	for _, m := range s.Members {
		switch {
		case m.Voter && m.Address != "":
			voters = append(voters, fmt.Sprintf("%d (%s)", m.Id, m.Address))
		case m.Voter:
			voters = append(voters, fmt.Sprint(m.Id))
		}
	}
	if len(voters) == 0 {
		return ""
	}
	return fmt.Sprintf(": an election needs %d of the voters %s", len(voters)/2+1,
		strings.Join(voters, ", "))
}

// AbsentMemberAdvice explains to an operator why a group can stay at an old version although all
// members are upgraded. A restarted leader does not know the version of a voter that is down, so
// that voter counts as not upgraded.
const AbsentMemberAdvice = "a member that is down may count as not upgraded: start or remove it"

// applyLagMax is the number of committed but unapplied entries above which the status reports
// MACHINE_BEHIND.
const applyLagMax = 1 << 16

// statusProblems derives problems from the fields of s, and adds the transport's problems.
func statusProblems(
	c config.Config, t hooks.Transport, s *raftpb.Status,
) (found []*raftpb.Problem) {
	add := func(kind raftpb.Problem_Kind, member uint64, format string, args ...any) {
		found = append(found, core.NewProblem(kind, member, format, args...))
	}
	if s.StalledMs >= c.ElectionTimeout.Milliseconds() {
		add(raftpb.Problem_STALLED, 0, "the raft actor has not had a turn for %v",
			milliseconds(s.StalledMs))
	}
	if s.Leader == 0 {
		add(raftpb.Problem_NO_LEADER, 0, "no leader%s", awaitedVoters(s))
	} else if s.Version > s.GroupVersion {
		add(raftpb.Problem_UPGRADING, 0,
			"this member has version %d, and the group has version %d until all members are "+
				"upgraded; %s", s.Version, s.GroupVersion, AbsentMemberAdvice)
	}
	if t.Reporter != nil {
		for _, problem := range t.Reporter.Problems() {
			add(raftpb.Problem_TRANSPORT, 0, "%s", problem)
		}
	}
	if s.UnsyncedMs >= c.DiskStallTimeout.Milliseconds() {
		add(raftpb.Problem_STORAGE_STALLED, 0, "the oldest write has not been durable for %v",
			milliseconds(s.UnsyncedMs))
	}
	if s.MachineStalledMs >= c.RequestTimeout.Milliseconds() {
		add(raftpb.Problem_MACHINE_STALLED, 0, "%s", describeStall(s))
	}
	if s.AppliedIndex < s.SnapshotIndex {
		add(raftpb.Problem_MACHINE_BEHIND, 0, "the machine has not restored the snapshot at %d yet",
			s.SnapshotIndex)
	} else if hasTooMuchToApply(c, s) {
		add(raftpb.Problem_MACHINE_BEHIND, 0,
			"the machine has %d committed entries to apply, of %d bytes in memory",
			stats.Unapplied(s), s.Queues.UnappliedBytes)
	}
	for _, m := range s.Members {
		if m.Voter && m.LastContactMs >= c.ElectionTimeout.Milliseconds() {
			add(raftpb.Problem_VOTER_SILENT, m.Id, "voter %d has not been heard from for %v", m.Id,
				milliseconds(m.LastContactMs))
		}
	}
	for _, q := range []struct {
		limit   string
		waiting uint64
		max     int
	}{
		{"RequestsMax", s.Queues.Requests, c.RequestsMax},
		{"RequestBytesMax", s.Queues.RequestBytes, c.RequestBytesMax},
		{"PeerBytesMax", s.Queues.PeerBytes, c.PeerBytesMax},
		{"PendingMax", s.Queues.Pending, c.PendingMax},
		{"PendingBytesMax", s.Queues.PendingBytes, c.PendingBytesMax},
		{"UncommittedBytesMax", s.Queues.UncommittedBytes, c.UncommittedBytesMax},
	} {
		if nearlyFull(q.waiting, q.max) {
			add(raftpb.Problem_QUEUE_NEARLY_FULL, 0, "%d of Config.%s = %d", q.waiting, q.limit,
				q.max)
		}
	}
	return found
}

// handlerProblems returns problems if the application's logger or event handlers do not keep up. No
// fault of the member causes these problems, so they must not be passed to withCauses.
func handlerProblems(q *raftpb.Queues) (found []*raftpb.Problem) {
	if nearlyFull(q.LogRecords, async.QueueMax) {
		found = append(found, core.NewProblem(raftpb.Problem_QUEUE_NEARLY_FULL, 0,
			"%d log records wait: the logger is slow or blocked", q.LogRecords))
	}
	if nearlyFull(q.Events, async.QueueMax) {
		found = append(found, core.NewProblem(raftpb.Problem_QUEUE_NEARLY_FULL, 0,
			"%d events wait: a handler of events is slow or blocked", q.Events))
	}
	return found
}

func describeStall(s *raftpb.Status) string {
	stall := milliseconds(s.MachineStalledMs)
	if stats.Unapplied(s) == 0 {
		return fmt.Sprintf("a query, a read or a snapshot has held up the machine for %v", stall)
	}
	return fmt.Sprintf("the machine has applied nothing for %v, and %d committed entries wait",
		stall, stats.Unapplied(s))
}

func hasTooMuchToApply(c config.Config, s *raftpb.Status) bool {
	return stats.Unapplied(s) > applyLagMax ||
		nearlyFull(s.Queues.UnappliedBytes, c.UnappliedBytesMax)
}

// lateMachineProblems returns MACHINE_BEHIND if work waits so long for the state machine that
// requests may time out. It returns nil if statusProblems reports a more precise problem.
func lateMachineProblems(c config.Config, s *raftpb.Status, delay time.Duration) []*raftpb.Problem {
	if !c.IsTooLate(delay) || s.MachineStalledMs >= c.RequestTimeout.Milliseconds() ||
		s.AppliedIndex < s.SnapshotIndex || hasTooMuchToApply(c, s) {
		return nil
	}
	if stats.Unapplied(s) == 0 {
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_MACHINE_BEHIND, 0,
			"the machine is %v behind with queries: send fewer, or make them faster", delay)}
	}
	return []*raftpb.Problem{core.NewProblem(raftpb.Problem_MACHINE_BEHIND, 0,
		"the machine is %v behind, and has %d committed entries to apply", delay,
		stats.Unapplied(s))}
}

// commitStallTimeouts is how long, in election timeouts, commands may wait for a commit or for the
// link to the leader before the status reports a problem.
const commitStallTimeouts = 8

// lateLeaderProblems returns a problem if this member's commands would get no reply in time: either
// the commands do not reach the leader, or the leader is slow to commit or apply them.
func lateLeaderProblems(
	c config.Config, network hooks.Network, s *raftpb.Status,
	commitDelay, leaderDelay time.Duration,
) []*raftpb.Problem {
	isReported := func(p *raftpb.Problem) bool {
		return p.Kind == raftpb.Problem_REPLICATION_STALLED
	}
	switch sendDelay := delayToLeader(network, s); {
	case slices.ContainsFunc(s.Problems, isReported):
	case sendDelay/commitStallTimeouts >= c.ElectionTimeout:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_REPLICATION_STALLED, s.Leader,
			"the group's messages from this process wait %v for the link to the leader: send "+
				"fewer commands, or give the link more bandwidth",
			sendDelay.Round(time.Millisecond))}
	case commitDelay/commitStallTimeouts >= c.ElectionTimeout:
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_REPLICATION_STALLED, 0,
			"this member's entries have waited for a quorum for %v: check the load, and the "+
				"disks and the network of the others",
			commitDelay)}
	case c.IsTooLate(leaderDelay):
		return []*raftpb.Problem{core.NewProblem(raftpb.Problem_MACHINE_BEHIND, s.Leader,
			"the leader, member %d, is %v behind with its commands, and no voter that may "+
				"lead is much faster", s.Leader,
			leaderDelay)}
	}
	return nil
}

// awaitedVoterProblems returns CATCHING_UP if the leader's commits have waited too long for a voter
// that is catching up. The voter makes progress, so there is nothing to repair.
func awaitedVoterProblems(
	c config.Config, s *raftpb.Status, voter node.ID, commitDelay time.Duration,
) []*raftpb.Problem {
	if commitDelay/commitStallTimeouts < c.ElectionTimeout {
		return nil
	}
	progress := fmt.Sprintf("it lacks %d entries", raftstatus.Member(s, uint64(voter)).GetLag())
	if t := raftstatus.TransferTo(s, uint64(voter)); t != nil {
		progress = "it has " + raftstatus.DescribeTransfer(t)
	}
	return []*raftpb.Problem{core.NewProblem(raftpb.Problem_CATCHING_UP, uint64(voter),
		"commands wait until member %d has caught up: %s", voter, progress)}
}

// delayToLeader returns how long the group's messages from this process wait for the connection to
// the leader. It returns zero at the leader, or if the delay is unknown.
func delayToLeader(network hooks.Network, s *raftpb.Status) time.Duration {
	if network != nil && s.Leader != s.Id {
		for _, m := range s.Members {
			if m.Id == s.Leader {
				return network.Delay(s.Group, m.Address)
			}
		}
	}
	return 0
}

// nearlyFull reports whether waiting exceeds 3/4 of limit.
func nearlyFull(waiting uint64, limit int) bool { return waiting > uint64(limit-limit/4) }

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
