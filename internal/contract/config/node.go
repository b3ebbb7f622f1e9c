package config

import (
	"cmp"
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/heap"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

const (
	// IdleHeartbeatInterval is the heartbeat interval on a network that reports no problem.
	IdleHeartbeatInterval = 5 * time.Second
	// IdleHeartbeatSlack is how long an idle heartbeat may be delayed so that it is sent together with
	// the heartbeats of other groups. It divides IdleHeartbeatInterval, so only the first idle
	// heartbeat is delayed.
	IdleHeartbeatSlack = IdleHeartbeatInterval / 10
	// SleepMax is the longest time for which an idle member is not woken. It exceeds the heartbeat
	// interval, so that a follower is normally woken by a heartbeat first.
	SleepMax = IdleHeartbeatInterval + time.Second
)

// WithLogInMemory returns a copy whose default sizes of the log fit the container.
func (c Config) WithLogInMemory() Config {
	const snapshotBytes = 64 << 20 // the default of package node
	bytes := heap.Fit(snapshotBytes)
	if bytes < snapshotBytes {
		// The log's share of a small container must also hold the retained entries, and those that
		// arrive during a snapshot.
		bytes /= 2
	}
	if c.SnapshotEntries != node.Unlimited {
		c.SnapshotBytes = cmp.Or(c.SnapshotBytes, bytes)
	}
	if c.RetainEntries == 0 {
		c.RetainBytes = cmp.Or(c.RetainBytes, bytes/2)
	}
	return c
}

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
		// A follower keeps these entries twice until they are durable, and usually has as much
		// memory as its leader.
		InflightBytesMax: heap.FitQueue(16 << 20),
	}
	transport := hooks.TransportOf(c.Transport)
	if transport.Addressed != nil { // an AddressedTransport reports lost connections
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
