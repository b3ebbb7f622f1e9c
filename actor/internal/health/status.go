package health

import (
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// publishedStatus is a copy of the raft actor's state that any goroutine can read. Together with
// stats.Member, it answers GetStatus without waiting for the raft actor.
//
// The raft actor updates the copy before it publishes an event, and before it passes work to the
// state machine. A caller that has seen an event or a reply therefore never gets an older status.
type publishedStatus struct {
	*core.Member
	addresses  *peers.AddressBook
	applyQueue *applyqueue.Queue
	ticks      *ticker.Counter
	fitness    *fitness
	snapshots  *snapshots.Manager

	// mu guards all fields below.
	mu sync.Mutex

	// nodeStatus is the node's status. Peers is a copy, because the node reuses that slice.
	nodeStatus node.Status
	lags       peerLags
	// unreachable are the members to which the transport has no connection.
	unreachable []node.ID
	// applied is the state machine's applied index at the last update.
	applied node.Index
	// restoreReads is Stats.RestoreReads at the last update.
	restoreReads uint64
	// appliedAt is the last tick at which the state machine advanced or had no entries to apply.
	appliedAt int64
	// updatedAt is the tick of the last update.
	updatedAt int64
	// unapplied measures how long committed entries have waited for the state machine.
	unapplied core.Backlog
	// uncommitted measures how long locally durable entries have waited for a quorum.
	uncommitted core.Backlog
	work        workProgress
	hasEnded    bool
	// groupHash is a hash of the group ID. The status does not reveal the ID itself, because any
	// process that knows the ID could pose as the leader.
	groupHash uint64
	// hasBegunEmpty is true if the log proved, when the member learned the group ID, that the group
	// was bootstrapped with an empty state.
	hasBegunEmpty bool
	// leaderSince is the Unix time in milliseconds of the last change of leader, or zero.
	leaderSince int64
}

// update publishes the status of the node.
func (p *publishedStatus) update() {
	now, applied := p.Node.Status(), p.applyQueue.Applied()
	// A role change is logged at Debug level, unless this member gains or loses the leadership.
	if now.Role != p.nodeStatus.Role {
		log := p.Logger.Debug
		if now.Role == node.Leader || p.nodeStatus.Role == node.Leader {
			log = p.InfoUnlessAlone
		}
		log("role changed", "role", now.Role.String(), "term", uint64(now.Term))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Snapshot != p.nodeStatus.Snapshot {
		p.snapshots.PublishLatest()
	}
	if now.Group != p.nodeStatus.Group {
		p.groupHash = raftstatus.PublicGroupID(now.Group)
		p.hasBegunEmpty = hasBegunEmpty(p.Storage.Log(), now.Group)
	}
	if now.Leader != p.nodeStatus.Leader {
		if p.leaderSince = 0; now.Leader != node.None {
			p.leaderSince = time.Now().UnixMilli()
		}
	}
	p.lags.update(&now, p.ActiveClock)
	now.Peers = append(p.nodeStatus.Peers[:0], now.Peers...)
	p.nodeStatus, p.updatedAt = now, p.Clock
	p.unreachable = append(p.unreachable[:0], p.addresses.Unreachable()...)
	p.work.update(p.applyQueue.Finished(), p.applyQueue.Due(), p.Clock)
	// One work item can take long, so each applied entry and each read of a restore count as
	// progress.
	reads := p.Stats.RestoreReads.Load()
	hasAdvanced := applied != p.applied || reads != p.restoreReads
	if hasAdvanced {
		p.work.progressAt = p.Clock
	}
	if hasAdvanced || applied >= now.Applicable {
		p.applied, p.restoreReads, p.appliedAt = applied, reads, p.Clock
	}
	p.unapplied.Update(applied, now.Applicable, p.Clock)
	if now.Leader != node.None {
		p.uncommitted.Update(now.Commit, now.Durable, p.Clock)
	} else {
		p.uncommitted = core.Backlog{}
	}
}

// ownStatus builds a status from the published copy, or returns nil after Monitor.Stop.
// statusReporter adds the remaining fields. ownStatus is safe for concurrent use.
func (p *publishedStatus) ownStatus() *raftpb.Status {
	tickMs := p.Config.TickInterval.Milliseconds()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasEnded {
		return nil
	}
	now, applied, ticks := &p.nodeStatus, p.applyQueue.Applied(), p.ticks.Elapsed()
	s := &raftpb.Status{
		Group: p.Config.Group, Id: uint64(p.Config.ID), Incarnation: uint64(now.Incarnation),
		Role: raftpb.Status_Role(now.Role), Term: uint64(now.Term), Leader: uint64(now.Leader),
		TransferTarget: uint64(now.TransferTarget), GroupId: p.groupHash,
		HasBegunEmpty: p.hasBegunEmpty,
		Version:       p.Config.Version, GroupVersion: now.ReachedVersion,
		Release:         raftstatus.Release,
		RequiredVersion: new(now.Configuration.Version),
		FirstIndex:      uint64(now.FirstIndex), LastIndex: uint64(now.LastIndex),
		SnapshotIndex: uint64(now.Snapshot), MembersIndex: uint64(now.ConfigurationIndex),
		CommitIndex: uint64(now.Commit), AppliedIndex: uint64(applied),
		StalledMs: p.ticks.Overdue() * tickMs,
		Queues:    &raftpb.Queues{UncommittedBytes: uint64(now.UncommittedBytes)},
		Problems:  p.Problems.All(), LeaderSinceUnixMs: p.leaderSince,
		Priority: new(int32(p.Config.Priority)), UnfitReason: p.fitness.unfitCause(),
		Placed: now.Placed, Transfers: p.snapshots.Transfers(),
	}
	// The node learns of the state machine's progress a tick late, so UnappliedBytes is stale if
	// the state machine has already caught up.
	if applied < now.Applied {
		s.Queues.UnappliedBytes = uint64(now.UnappliedBytes)
	}
	if applied == p.applied {
		workStall := p.work.stall(p.applyQueue.Finished(), p.updatedAt)
		s.MachineStalledMs = max(p.updatedAt-p.appliedAt, workStall) * tickMs
	}
	// Check Stats.Synced, because a hanging raft actor may not know that the sync has completed.
	if now.UnsyncedSeq > p.Stats.Synced.Load() {
		s.UnsyncedMs = (int64(now.UnsyncedTicks) + ticks) * tickMs
	}
	for _, m := range now.Configuration.Members {
		s.Members = append(s.Members, p.memberInfo(m))
	}
	clock := p.updatedAt + ticks
	// A slow state machine is reported here, as MACHINE_BEHIND. A hanging state machine is reported
	// later, as MACHINE_STALLED. To distinguish them, count the delay only if the state machine has
	// advanced since the oldest waiting work arrived.
	var delay int64
	if applied >= now.Applicable {
		delay = p.work.delay(p.updatedAt)
	} else if p.unapplied.Delay(p.appliedAt) > 0 {
		delay = p.unapplied.Delay(clock)
	}
	s.Problems = append(s.Problems, lateMachineProblems(p.Config, s, milliseconds(delay*tickMs))...)
	commitDelay := milliseconds(p.uncommitted.Delay(clock) * tickMs)
	leaderDelay := milliseconds(int64(now.LeaderDelayTicks) * tickMs)
	if now.AwaitedVoter != node.None {
		awaited := awaitedVoterProblems(p.Config, s, now.AwaitedVoter, commitDelay)
		s.Problems = append(s.Problems, awaited...)
		commitDelay = 0
	}
	late := lateLeaderProblems(p.Config, p.TransportHooks.Network, s, commitDelay, leaderDelay)
	s.Problems = append(s.Problems, late...)
	return s
}

// memberInfo returns the local member's view of member m. Only a leader knows the progress of its
// peers: a follower hears from no member but the leader. The caller holds mu.
func (p *publishedStatus) memberInfo(m node.Member) *raftpb.MemberInfo {
	info := &raftpb.MemberInfo{
		Id: uint64(m.ID), Voter: m.Suffrage == node.Voter, Incarnation: uint64(m.Incarnation),
		Address: stats.WireText(strings.TrimSpace(m.Address)),
	}
	if m.ID == p.Config.ID || m.ID == p.nodeStatus.Leader {
		info.Contact = raftpb.MemberInfo_REACHABLE
	}
	if p.nodeStatus.Role == node.Leader {
		match := p.nodeStatus.Durable
		if m.ID == p.Config.ID {
			info.Priority, info.Unfit = int32(p.Config.Priority), p.fitness.unfitCause() != ""
			info.DiskStalled, info.MachineStalled = p.fitness.stalls()
		}
		isPeer := func(p node.PeerStatus) bool { return p.ID == m.ID }
		if k := slices.IndexFunc(p.nodeStatus.Peers, isPeer); k >= 0 {
			peer := &p.nodeStatus.Peers[k]
			match = peer.Match
			info.State, info.Contact = replicationStates[peer.State], raftpb.MemberInfo_REACHABLE
			info.LastContactMs = int64(peer.TicksSinceContact) *
				p.Config.TickInterval.Milliseconds()
			info.InflightMessages, info.InflightBytes = uint64(peer.InflightMessages),
				uint64(peer.InflightBytes)
			info.Priority = int32(peer.Fitness.Priority)
			info.Unfit = peer.Fitness.Condition > node.ConditionFit
			info.DiskStalled = peer.Fitness.DiskStalled
			info.MachineStalled = peer.Fitness.Condition == node.ConditionStalled &&
				!info.DiskStalled
			lag := time.Duration(p.lags[k].ticks) * p.Config.TickInterval
			info.LogBehind = p.Config.IsTooLate(lag)
			info.DisconnectedVoters, info.Distant = uint32(peer.DisconnectedVoters), peer.Distant
		}
		info.MatchIndex, info.Lag = uint64(match),
			uint64(p.nodeStatus.LastIndex-min(p.nodeStatus.LastIndex, match))
	}
	if slices.Contains(p.unreachable, m.ID) ||
		info.LastContactMs >= p.Config.ElectionTimeout.Milliseconds() {
		info.Contact = raftpb.MemberInfo_UNREACHABLE
	}
	return info
}

var replicationStates = map[string]raftpb.MemberInfo_State{
	"probe": raftpb.MemberInfo_PROBE, "replicate": raftpb.MemberInfo_REPLICATE,
	"snapshot": raftpb.MemberInfo_SNAPSHOT,
}
