package config

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/platform/heap"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/timer"
)

// Config is raft.Config, which documents the fields, with hooks for tests.
type Config struct {
	Group    string
	ID       node.ID
	Members  []node.Member // with only ID and Address
	Contacts []string
	Version  uint32
	Skip     []node.Index
	Priority int
	Compress bool

	SharedWorkers bool

	Store     Store
	Transport node.Transport
	Logger    hclog.Logger

	OnFailure func(error)
	OnStopped func()

	Limits

	// Keeper and Entry are nil unless the library itself has spawned the member.
	Keeper keeper.Keeper
	Entry  *registry.Member

	// Only tests set the remaining fields.

	// Timer is the source of ticks. Nil means a common one for all members in the system.
	Timer timer.Source
	// Seed is the seed of the node's random numbers. Zero means a random one.
	Seed uint64
	// ChecksumEntries is the number of entries between two checksums of the results.
	ChecksumEntries node.Index
	// Clocks replaces the clocks from which commands get their time. Both count nanoseconds, wall
	// since 1970.
	Clocks func() (wall, monotonic int64)
	// IsDiskQuick makes the member treat all writes as fast when it runs under the Scheduler.
	IsDiskQuick bool
	// NeverSleeps gives the member a turn at each tick, even if it is idle.
	NeverSleeps bool
	// Scheduler runs the member's actors in tests.
	Scheduler *mailbox.Scheduler
}

// Limits is raft.Limits, which documents the fields. Package raft converts between the two types,
// so they cannot differ.
type Limits struct {
	TickInterval      time.Duration
	HeartbeatInterval time.Duration
	ElectionTimeout   time.Duration
	DiskStallTimeout  time.Duration
	RequestTimeout    time.Duration

	CommandBytesMax              int
	SessionsMax, SessionBytesMax int
	UncommittedBytesMax          int
	UnappliedBytesMax            int
	RequestsMax, RequestBytesMax int
	PendingMax, PendingBytesMax  int
	SubscribersMax               int
	PeerBytesMax                 int
	SnapshotEntries              int
	RetainEntries                int
	SnapshotBytes                int
	RetainBytes                  int
}

// checksumEntriesDefault is the default of ChecksumEntries. A checksum per 4,096 commands has no
// measurable cost.
const checksumEntriesDefault = 4096

// A Store is a raft.Store.
type Store interface {
	Open(group string, id node.ID) (node.Storage, error)
}

// A setting is a field of Config with its default.
type setting[T int | time.Duration] struct {
	name         string
	value        *T
	defaultValue T
}

func (c *Config) durations() []setting[time.Duration] {
	return []setting[time.Duration]{
		{"TickInterval", &c.TickInterval, 50 * time.Millisecond},
		{"HeartbeatInterval", &c.HeartbeatInterval, 100 * time.Millisecond},
		{"ElectionTimeout", &c.ElectionTimeout, 500 * time.Millisecond},
		{"DiskStallTimeout", &c.DiskStallTimeout, 2 * min(c.ElectionTimeout, node.Unlimited/2)},
		{"RequestTimeout", &c.RequestTimeout, 5 * time.Second},
	}
}

func (c *Config) limits() []setting[int] {
	return []setting[int]{
		{"RequestsMax", &c.RequestsMax, mailbox.DefaultRequestsMax},
		{"RequestBytesMax", &c.RequestBytesMax, heap.FitQueue(mailbox.DefaultRequestBytesMax)},
		{"PeerBytesMax", &c.PeerBytesMax, heap.FitQueue(mailbox.DefaultPeerBytesMax)},
		{"UncommittedBytesMax", &c.UncommittedBytesMax, heap.FitQueue(64 << 20)},
		{"UnappliedBytesMax", &c.UnappliedBytesMax, heap.FitQueue(64 << 20)},
		// In BenchmarkOverload, proposals time out with 1<<16, and none does with 1<<14.
		{"PendingMax", &c.PendingMax, 1 << 14},
		{"PendingBytesMax", &c.PendingBytesMax, heap.FitQueue(64 << 20)},
		{"SubscribersMax", &c.SubscribersMax, 1 << 16},
		{"CommandBytesMax", &c.CommandBytesMax, 1 << 20},
		{"SessionsMax", &c.SessionsMax, 1 << 12},
		{"SessionBytesMax", &c.SessionBytesMax, heap.Fit(session.BytesMaxDefault)},
	}
}

// WithDefaults returns a copy in which each zero field has its default.
func (c Config) WithDefaults() Config {
	for k := range c.durations() {
		if d := c.durations()[k]; *d.value == 0 { // a default may depend on an earlier one
			*d.value = d.defaultValue
		}
	}
	for _, limit := range c.limits() {
		*limit.value = cmp.Or(*limit.value, limit.defaultValue)
	}
	c.Skip = slices.Clone(c.Skip)
	c.ChecksumEntries = cmp.Or(c.ChecksumEntries, checksumEntriesDefault)
	c.Seed = cmp.Or(c.Seed, rand.Uint64())
	return c
}

// IsTooLate reports whether a delay leaves a request less than a quarter of its timeout.
func (c *Config) IsTooLate(delay time.Duration) bool {
	return delay >= c.RequestTimeout-c.RequestTimeout/4
}
