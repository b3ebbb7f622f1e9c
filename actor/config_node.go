package raft

import (
	"time"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/node"
)

const (
	// idleHeartbeatInterval is the heartbeat interval on a network that reports no problem.
	idleHeartbeatInterval = 5 * time.Second
	// idleHeartbeatSlack limits the delay of such a heartbeat while it waits for those of other
	// groups. It divides the interval, so that only the first heartbeat of a pause is late.
	idleHeartbeatSlack = idleHeartbeatInterval / 10
	// sleepMax is the longest time without a turn. A follower's heartbeat comes earlier.
	sleepMax = idleHeartbeatInterval + time.Second
)

// nodeConfig returns the configuration of the node.
func (c Config) nodeConfig() node.Config {
	members := make([]node.Member, 0, len(c.Members))
	for _, m := range c.Members {
		members = append(members, node.Member{ID: m.ID, Suffrage: node.Voter, Address: m.Address})
	}
	n := node.Config{
		ID: c.ID, Seed: c.seed, Version: c.Version,
		ElectionTicks: c.ticks(c.ElectionTimeout), HeartbeatTicks: c.ticks(c.HeartbeatInterval),
		DiskStallTicks: c.ticks(c.DiskStallTimeout),
		CommandBytesMax: min(c.CommandBytesMax,
			Unlimited-session.OverheadMax) + session.OverheadMax,
		UncommittedBytesMax: c.UncommittedBytesMax,
		UnappliedBytesMax:   c.UnappliedBytesMax, SnapshotEntries: c.SnapshotEntries,
		RetainEntries: c.RetainEntries, SnapshotBytes: c.SnapshotBytes, RetainBytes: c.RetainBytes,
	}
	if _, ok := c.Transport.(node.AddressedTransport); ok { // which reports lost connections
		n.IdleHeartbeatTicks = c.ticks(idleHeartbeatInterval)
	}
	if transport, ok := c.Transport.(node.AuthenticatedTransport); ok {
		n.System = transport.System()
	}
	if len(members) > 0 {
		n.Bootstrap = node.NewConfiguration(members...)
	}
	return n
}

// ticks returns a duration in ticks, at least one.
func (c Config) ticks(d time.Duration) int {
	if c.TickInterval <= 0 {
		return 1
	}
	ticks := int(d / c.TickInterval)
	if d%c.TickInterval != 0 {
		ticks++
	}
	return max(1, ticks)
}
