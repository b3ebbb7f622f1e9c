package config

import (
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/node"
)

const (
	// IdleHeartbeatInterval is the heartbeat interval on a network that reports no problem.
	IdleHeartbeatInterval = 5 * time.Second
	// IdleHeartbeatSlack limits the delay of such a heartbeat while it waits for those of other
	// groups. It divides the interval, so that only the first heartbeat of a pause is late.
	IdleHeartbeatSlack = IdleHeartbeatInterval / 10
	// SleepMax is the longest time without a turn. A follower's heartbeat comes earlier.
	SleepMax = IdleHeartbeatInterval + time.Second
)

// NodeConfig returns the configuration of the node.
func (c Config) NodeConfig() node.Config {
	members := make([]node.Member, 0, len(c.Members))
	for _, m := range c.Members {
		members = append(members, node.Member{ID: m.ID, Suffrage: node.Voter, Address: m.Address})
	}
	n := node.Config{
		ID: c.ID, Seed: c.Seed, Version: c.Version,
		ElectionTicks: c.Ticks(c.ElectionTimeout), HeartbeatTicks: c.Ticks(c.HeartbeatInterval),
		DiskStallTicks: c.Ticks(c.DiskStallTimeout),
		CommandBytesMax: min(c.CommandBytesMax,
			node.Unlimited-session.OverheadMax) + session.OverheadMax,
		UncommittedBytesMax: c.UncommittedBytesMax,
		UnappliedBytesMax:   c.UnappliedBytesMax, SnapshotEntries: c.SnapshotEntries,
		RetainEntries: c.RetainEntries, SnapshotBytes: c.SnapshotBytes, RetainBytes: c.RetainBytes,
	}
	transport := hooks.TransportOf(c.Transport)
	if transport.Addressed != nil { // which reports lost connections
		n.IdleHeartbeatTicks = c.Ticks(IdleHeartbeatInterval)
	}
	if transport.Authenticated != nil {
		n.System = transport.Authenticated.System()
	}
	if len(members) > 0 {
		n.Bootstrap = node.NewConfiguration(members...)
	}
	return n
}

// Ticks returns a duration in ticks, at least one.
func (c Config) Ticks(d time.Duration) int {
	if c.TickInterval <= 0 {
		return 1
	}
	ticks := int(d / c.TickInterval)
	if d%c.TickInterval != 0 {
		ticks++
	}
	return max(1, ticks)
}
