package node

import (
	"cmp"
	"errors"
	"fmt"
)

// Config configures a node. A field's zero value means its default.
type Config struct {
	// ID identifies this member. It is required.
	ID ID
	// Seed initialises the node's random numbers. Use a different seed for each member and each
	// start. Otherwise the node may accept replies to requests from before a restart, so that reads
	// are not linearizable. Members with the same seed may also time out at the same time again and
	// again.
	Seed uint64
	// System is the name of this member's system in its certificate. It is empty without TLS.
	System string
	// Version is the version of this member's state machine. The node fails if the committed
	// [Configuration] has a higher version.
	Version uint32
	// Bootstrap is the first configuration of a new group, and includes this member. It must be the
	// same on all founders, and is written to an empty log as the first entry. At later starts, it
	// must either be empty or list the same members. Their addresses may differ, but do not replace
	// the stored addresses. A member that joins an existing group leaves Bootstrap empty. A lone
	// founder needs it until it has been the leader once.
	Bootstrap Configuration

	// ElectionTicks is the minimum election timeout. Each timeout is random, up to twice as long.
	// After ElectionTicks without a quorum, a leader steps down. A leadership transfer fails after
	// ElectionTicks plus twice the delay in the target's [Fitness]. Default 10.
	ElectionTicks int
	// HeartbeatTicks is the heartbeat interval. It must be less than ElectionTicks. Default 2.
	HeartbeatTicks int

	// IdleHeartbeatTicks is the longer heartbeat interval that a leader uses while no connection
	// problem is reported. This package calls that a pause of heartbeats. The caller must report lost
	// connections with [Unreachable], and silent peers with [PeerSilent]: otherwise it takes longer to
	// replace a silent leader. By default, HeartbeatTicks always applies.
	IdleHeartbeatTicks int

	// DiskStallTicks is the maximum duration of a write. After that, the disk counts as stalled: a
	// leader hands over to a voter with a faster disk, and a follower does not campaign. Default
	// twice ElectionTicks. [Unlimited] disables it.
	DiskStallTicks int

	// CommandBytesMax limits one command. Default 1 MiB.
	CommandBytesMax int
	// UncommittedBytesMax limits the leader's own entries that are not committed, not durable, or
	// that the state machine has not received. Default 64 MiB.
	UncommittedBytesMax int
	// UnappliedBytesMax limits the size of the entries that were delivered with [Apply], but not
	// yet confirmed with [MachineApplied]. One entry may exceed it. Beyond the limit, committed
	// entries wait in the log, and the leader rejects proposals. Default 64 MiB. [Unlimited]
	// disables it.
	UnappliedBytesMax int
	// MessageBytesMax limits the size of the entries in one message. One entry may exceed it.
	// Default 1 MiB.
	MessageBytesMax int
	// InflightMessagesMax limits the unacknowledged messages with entries to one follower. Default
	// 256.
	InflightMessagesMax int
	// InflightBytesMax limits the total size of the entries in these messages. Default 16 MiB.
	InflightBytesMax int
	// ReadsMax limits the waiting linearizable reads. Default 65536.
	ReadsMax int

	// SnapshotEntries is the number of applied entries between two snapshots. The default is 65536,
	// or one for each 256 bytes of the last snapshot if that is more. With [Unlimited], the node
	// takes snapshots only on request, and for [RequestCompaction].
	SnapshotEntries int
	// RetainEntries is the number of entries that stay in the log although the snapshot covers
	// them, for followers that are slightly behind. [RequestCompaction] overrides it. Default 4096.
	// A negative value means none.
	RetainEntries int
	// SnapshotBytes is the size of applied entries that triggers a snapshot even before
	// SnapshotEntries is reached. If the last snapshot is larger, its size is the threshold
	// instead. Default 64 MiB, or [Unlimited] if SnapshotEntries is Unlimited.
	SnapshotBytes int
	// RetainBytes limits the total size of the entries that RetainEntries keeps. Default 32 MiB, or
	// [Unlimited] if RetainEntries is set.
	RetainBytes int
	// SnapshotHoldEntries limits the number of entries that stay in the log because a member is
	// receiving an older snapshot, or catching up after it. Default 1048576.
	SnapshotHoldEntries int
}

// pauseMax limits the extended heartbeat interval (Config.IdleHeartbeatTicks), in ticks.
const pauseMax = 1 << 20

// configLimit is a numeric field of [Config] with its default and its limits.
type configLimit struct {
	name                   string
	value                  *int
	defaultValue, min, max int
}

func (c *Config) limits() []configLimit {
	snapshotBytes, retainBytes := 64<<20, 32<<20
	if c.SnapshotEntries == Unlimited {
		snapshotBytes = Unlimited
	}
	if c.RetainEntries != 0 {
		retainBytes = Unlimited
	}
	return []configLimit{
		{"ElectionTicks", &c.ElectionTicks, 10, 0, 1 << 30},
		{"HeartbeatTicks", &c.HeartbeatTicks, 2, 0, 1 << 30},
		{"IdleHeartbeatTicks", &c.IdleHeartbeatTicks, 1, 0, pauseMax},
		{"DiskStallTicks", &c.DiskStallTicks, 2 * cmp.Or(c.ElectionTicks, 10), 0, Unlimited},
		{"CommandBytesMax", &c.CommandBytesMax, 1 << 20, 0, Unlimited},
		{"UncommittedBytesMax", &c.UncommittedBytesMax, 64 << 20, 0, Unlimited},
		{"UnappliedBytesMax", &c.UnappliedBytesMax, 64 << 20, 0, Unlimited},
		{"MessageBytesMax", &c.MessageBytesMax, 1 << 20, 0, Unlimited},
		{"InflightMessagesMax", &c.InflightMessagesMax, 256, 0, 1 << 16},
		{"InflightBytesMax", &c.InflightBytesMax, 16 << 20, 0, Unlimited},
		{"ReadsMax", &c.ReadsMax, 1 << 16, 0, Unlimited},
		{"SnapshotEntries", &c.SnapshotEntries, 1 << 16, 0, Unlimited},
		{"RetainEntries", &c.RetainEntries, 4096, -Unlimited, Unlimited},
		{"SnapshotBytes", &c.SnapshotBytes, snapshotBytes, 0, Unlimited},
		{"RetainBytes", &c.RetainBytes, retainBytes, 0, Unlimited},
		{"SnapshotHoldEntries", &c.SnapshotHoldEntries, 1 << 20, 0, Unlimited},
	}
}

// Validate reports all errors in the configuration at once.
func (c Config) Validate() error {
	var faults []error
	fault := func(format string, args ...any) {
		faults = append(faults, fmt.Errorf("node: config: "+format, args...))
	}
	if c.ID == None {
		fault("invalid ID 0: ids start at 1")
	}
	if len(c.Bootstrap.Members) > 0 {
		if err := c.Bootstrap.Validate(); err != nil {
			fault("Bootstrap: %w", err)
		}
		if _, ok := c.Bootstrap.Member(c.ID); !ok {
			fault("Bootstrap does not contain member %d; to join an existing group, leave it empty",
				c.ID)
		}
	}
	for _, l := range c.limits() {
		if *l.value < l.min || *l.value > l.max {
			fault("%s is %d: want 0 for the default, or 1 to %d", l.name, *l.value, l.max)
		}
	}
	if full := c.withDefaults(); full.HeartbeatTicks >= full.ElectionTicks {
		fault("HeartbeatTicks (%d) must be less than ElectionTicks (%d)",
			full.HeartbeatTicks, full.ElectionTicks)
	}
	return errors.Join(faults...)
}

// withDefaults replaces zero values by their defaults.
func (c Config) withDefaults() Config {
	for _, l := range c.limits() {
		*l.value = cmp.Or(*l.value, l.defaultValue)
	}
	c.RetainEntries = max(c.RetainEntries, 0)
	return c
}
