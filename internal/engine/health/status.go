package health

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/snapshots"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// publishedStatus is the published status of the raft actor. It is updated before each event and
// before the applier gets the work of a turn. So a status that follows an event or a reply is not
// older. Together with stats.Member it answers GetStatus without a turn.
type publishedStatus struct {
	*core.Member
	addresses *peers.AddressBook
	feed      *applyfeed.Feed
	ticks     *ticker.Counter
	fitness   *fitness
	snapshots *snapshots.Manager

	mu sync.Mutex
	// Guarded by mu.

	// now is the node's status, with a copy of Peers, because the node reuses that slice.
	now  node.Status
	lags peerLags
	// unreachable are the members to which the transport has no connection.
	unreachable []node.ID
	// applied is the index of the machine. It has not changed since tick appliedAt, although more
	// entries were committed. updatedAt is the current tick.
	applied              node.Index
	appliedAt, updatedAt int64
	// unapplied and uncommitted time the entries that wait for the machine, and for a majority.
	unapplied, uncommitted core.Backlog
	work                   workProgress
	hasEnded               bool
	// groupHash is a hash of the group's id. The id itself would let a stranger speak as a leader.
	groupHash uint64
	// hasBegunEmpty is what the log has proved when the member learned that id.
	hasBegunEmpty bool
	// leaderSince is the Unix time in milliseconds of the last change of leader, or zero.
	leaderSince int64
}

// update publishes the status of the node.
func (p *publishedStatus) update() {
	now, applied := p.Node.Status(), p.feed.Applied()
	if now.Role != p.now.Role { // elections that change no leader are for Debug
		log := p.Logger.Debug
		if now.Role == node.Leader || p.now.Role == node.Leader {
			log = p.InfoUnlessAlone
		}
		log("role changed", "role", now.Role.String(), "term", uint64(now.Term))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Snapshot != p.now.Snapshot {
		p.snapshots.PublishLatest()
	}
	if now.Group != p.now.Group {
		p.groupHash = raftstatus.PublicGroupID(now.Group)
		p.hasBegunEmpty = hasBegunEmpty(p.Storage.Log(), now.Group)
	}
	if now.Leader != p.now.Leader {
		if p.leaderSince = 0; now.Leader != node.None {
			p.leaderSince = time.Now().UnixMilli()
		}
	}
	p.lags.update(&now, p.ActiveClock)
	now.Peers = append(p.now.Peers[:0], now.Peers...)
	p.now, p.updatedAt = now, p.Clock
	p.unreachable = append(p.unreachable[:0], p.addresses.Unreachable()...)
	p.work.update(p.feed.Finished(), p.feed.Due(), p.Clock)
	if applied != p.applied { // one item may have many entries
		p.work.movedAt = p.Clock
	}
	if applied != p.applied || applied >= now.Applicable {
		p.applied, p.appliedAt = applied, p.Clock
	}
	p.unapplied.Update(applied, now.Applicable, p.Clock)
	if now.Leader != node.None {
		p.uncommitted.Update(now.Commit, now.Durable, p.Clock)
	} else {
		p.uncommitted = core.Backlog{}
	}
}

// ownStatus returns the published part of the status.
func (p *publishedStatus) ownStatus() *raftpb.Status {
	tickMs := p.Config.TickInterval.Milliseconds()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasEnded {
		return nil
	}
	now, applied, ticks := &p.now, p.feed.Applied(), p.ticks.Elapsed()
	s := &raftpb.Status{
		Group: p.Config.Group, Id: uint64(p.Config.ID), Incarnation: uint64(now.Incarnation),
		Role: raftpb.Status_Role(now.Role), Term: uint64(now.Term), Leader: uint64(now.Leader),
		TransferTarget: uint64(now.TransferTarget), GroupId: p.groupHash,
		Version: p.Config.Version, GroupVersion: now.ReachedVersion,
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
	if applied < now.Applied { // the node learns of the machine's progress a tick later
		s.Queues.UnappliedBytes = uint64(now.UnappliedBytes)
	}
	if applied == p.applied {
		workStall := p.work.stall(p.feed.Finished(), p.updatedAt)
		s.MachineStalledMs = max(p.updatedAt-p.appliedAt, workStall) * tickMs
	}
	// the raft actor may hang, and not know of the last sync
	if now.UnsyncedSeq > p.Stats.Synced.Load() {
		s.UnsyncedMs = (int64(now.UnsyncedTicks) + ticks) * tickMs
	}
	for _, m := range now.Configuration.Members {
		s.Members = append(s.Members, p.memberInfo(m))
	}
	clock := p.updatedAt + ticks
	// A machine that has not advanced since its work began has the problem MACHINE_STALLED later.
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
	late := lateLeaderProblems(p.Config, p.Transport.Network, s, commitDelay, leaderDelay)
	s.Problems = append(s.Problems, late...)
	return s
}

// memberInfo returns the status of a member as this one knows it. A follower knows only its leader,
// whose heartbeats it receives. The caller holds mu.
func (p *publishedStatus) memberInfo(m node.Member) *raftpb.MemberInfo {
	info := &raftpb.MemberInfo{
		Id: uint64(m.ID), Voter: m.Suffrage == node.Voter, Address: stats.WireText(m.Address),
		Incarnation: uint64(m.Incarnation),
	}
	if m.ID == p.Config.ID || m.ID == p.now.Leader {
		info.Contact = raftpb.MemberInfo_REACHABLE
	}
	if p.now.Role == node.Leader {
		match := p.now.Durable
		if m.ID == p.Config.ID {
			info.Priority, info.Unfit = int32(p.Config.Priority), p.fitness.unfitCause() != ""
			info.DiskStalled, info.MachineStalled = p.fitness.stalls()
		}
		isPeer := func(p node.PeerStatus) bool { return p.ID == m.ID }
		if k := slices.IndexFunc(p.now.Peers, isPeer); k >= 0 {
			peer := &p.now.Peers[k]
			match = peer.Match
			info.State, info.Contact = replicationStates[peer.State], raftpb.MemberInfo_REACHABLE
			info.LastContactMs = int64(peer.TicksSinceContact) * p.Config.TickInterval.Milliseconds()
			info.InflightMessages, info.InflightBytes = uint64(peer.InflightMessages),
				uint64(peer.InflightBytes)
			info.Priority = int32(peer.Fitness.Priority)
			info.Unfit = peer.Fitness.Condition > node.ConditionFit
			info.DiskStalled = peer.Fitness.DiskStalled
			info.MachineStalled = peer.Fitness.Condition == node.ConditionStalled &&
				!info.DiskStalled
			info.LogBehind = p.Config.IsTooLate(time.Duration(p.lags[k].ticks) * p.Config.TickInterval)
			info.DisconnectedVoters, info.Distant = uint32(peer.DisconnectedVoters), peer.Distant
		}
		info.MatchIndex, info.Lag = uint64(match),
			uint64(p.now.LastIndex-min(p.now.LastIndex, match))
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
