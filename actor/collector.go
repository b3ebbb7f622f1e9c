package raft

import (
	"time"

	"example.com/raftactor/actor/internal/stats"
	"example.com/raftactor/node"
)

// A commandCollector decides whether a leader keeps new commands for its next batch. Each batch
// costs all members a frame, a write and several turns, however few commands it has. But larger
// batches must not cost latency, so the leader collects commands in only two cases:
//
//   - Its disk is quick, and writes an uncommitted batch. The followers' disks write that batch,
//     too, so the commands would have to wait anyway.
//   - Many groups keep its store busy, and a majority is near. A commit then waits mostly for the
//     other groups, so the leader collects until the commit.
//
// Collected commands are among the waiting requests, so their order, fences and timeouts stay.
type commandCollector struct {
	*core
	held *heldMessages

	isCollecting bool
	// round is the heartbeat round that is being timed.
	round timedRound
	// nearUntil is the time, in ticks, until which a majority counts as near.
	nearUntil int64
}

// A timedRound is a heartbeat round that has begun at a time of [stats.Now].
type timedRound struct {
	term   Term
	number uint64
	start  time.Duration
	// quickVoters counts the voters that have replied within quickTime.
	quickVoters int
}

const (
	// quickTime is the longest write of a quick disk, and the longest round trip to a near member.
	quickTime = 5 * time.Millisecond
	// nearLife is the time for which one quick round counts. In a busy process, most are late.
	nearLife = 10 * time.Second
)

// A crowdedStorage may share its log with many members, as that of package persist does.
type crowdedStorage interface {
	// IsCrowded reports whether many members write at the same time.
	IsCrowded() bool
}

// update decides for the requests of this turn.
func (c *commandCollector) update() {
	log := c.storage.Log()
	c.isCollecting = c.node.Role() == node.Leader && log.Commit() < log.LastIndex() &&
		(c.isWritingQuickly() || c.clock < c.nearUntil && c.isCrowded())
}

func (c *commandCollector) isWritingQuickly() bool {
	return len(c.held.inflight) > 0 && c.isQuick(c.held.latestSyncTime) &&
		c.isQuick(stats.Now()-c.held.inflight[0].start)
}

func (c *commandCollector) isCrowded() bool {
	storage, isShared := c.storage.(crowdedStorage)
	return isShared && storage.IsCrowded()
}

// isQuick ignores the real time under a test's scheduler, whose runs must be repeatable.
func (c *commandCollector) isQuick(d time.Duration) bool {
	if c.cfg.scheduler != nil {
		return c.cfg.isQuick
	}
	return d <= quickTime
}

// onSend begins to time a heartbeat round.
func (c *commandCollector) onSend(message node.Message) {
	m, ok := message.(*node.Heartbeat)
	if ok && m.Round > 0 && (m.Term != c.round.term || m.Round != c.round.number) {
		c.round = timedRound{term: m.Term, number: m.Round, start: stats.Now()}
	}
}

// onMessage counts a quick reply to the timed round.
func (c *commandCollector) onMessage(message node.Message) {
	m, ok := message.(*node.HeartbeatReply)
	if !ok || m.Term != c.round.term || m.Round != c.round.number {
		return
	}
	members := c.node.Configuration()
	if members.IsVoter(m.From) && c.isQuick(stats.Now()-c.round.start) {
		c.round.quickVoters++
		if c.round.quickVoters >= members.VoterCount()/2 { // the leader completes the majority
			c.nearUntil = c.clock + int64(c.cfg.ticks(nearLife))
		}
	}
}
