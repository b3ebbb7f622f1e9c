package raft

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/node"
)

// Config configures a member. The zero value of a field means its default.
type Config struct {
	// Group is the name of the group, unique in the actor system: 1 to 128 letters, digits, '.',
	// '_' and '-', without '.' at the start. Required.
	Group string
	// ID is the member's id, from 1 up. Required.
	ID ID
	// Members are the founding members: the same ones on each of them, and at every start. Their
	// addresses may change. They are all voters. A member that joins an existing group has no
	// Members; it waits until the group's leader adds it (ChangeMembers). A member whose storage is
	// not empty does not need them, but if they are set and differ from the founders in the
	// storage, Spawn returns [ErrFounding].
	Members []Member
	// Contacts are further addresses at which members may run. A member without a leader looks
	// there and at the addresses in Members, in case the others have moved.
	Contacts []string
	// Version is the version of the machine. Raise it when older machines cannot apply all
	// commands. Members then reject commands of this program until all voters have this version,
	// unless a [CommandChecker] names an older one for them. The first command that needs the
	// version raises that of the group. After that, members of older versions fail.
	Version uint32
	// Skip are the indices of commands that the machine does not get, because it fails at them. Set
	// the same ones on all members, and keep them until the problem SKIPPING has ended on each. The
	// proposer gets the code SKIPPED, and subscribers do not get the command.
	Skip []Index
	// Priority says which member leads: a fit one with the highest priority, from 0 to 1,000. With
	// [NeverLeads], the member votes, and passes each leadership on if it can. A leader that was
	// placed with TransferLeadership stays, whatever its priority.
	Priority int
	// Compress compresses the member's snapshots with zstd, in the store and on their way to other
	// members with this option. The machine writes and restores plain bytes in any case. Members
	// may differ in it. Release 0.6 cannot open a store that has a compressed snapshot.
	Compress bool

	// Store keeps the member's log. Required.
	Store Store
	// Transport connects the member to the others. Required.
	Transport Transport
	// Logger is the member's logger. Default: the actor system's.
	Logger hclog.Logger

	// OnFailure is called if the member fails. OnStopped is called when the member
	// has stopped and no longer uses the store. Each is called at most once, on a goroutine of its
	// own. OnStopped waits for OnFailure to return, for a second at most.
	OnFailure func(error)
	OnStopped func()

	// Limits are the times and sizes that few programs change.
	Limits

	_ struct{} // literals name their fields, so that a release can add one
}

// Limits are the times and sizes of a member. The zero value of a field means its default.
type Limits struct {
	// TickInterval is the unit of all other durations, which are rounded up to ticks. Default 50
	// ms.
	TickInterval time.Duration
	// HeartbeatInterval is the time between a leader's heartbeats. Default 100 ms. On a network
	// that reports no problem, it is 5 s.
	HeartbeatInterval time.Duration
	// ElectionTimeout is the minimum time without a leader after which a member campaigns. The
	// actual time is random, up to twice as long. Default 500 ms.
	ElectionTimeout time.Duration
	// DiskStallTimeout is the time after which a write counts as stalled. Then the member publishes
	// [DiskStalled], a leader hands over to a voter whose disk is much faster, and the member does
	// not campaign. [Unlimited] switches it off. Default: two election timeouts.
	DiskStallTimeout time.Duration
	// RequestTimeout is the timeout of requests without one. It also limits requests without a
	// sender, and reads of an index after the log; a Client repeats those. Default 5 s.
	RequestTimeout time.Duration

	// CommandBytesMax limits the size of a command. It must not exceed the transport's limit, which
	// is raftremote's Config.CommandBytesMax. Default 1 MiB.
	CommandBytesMax int
	// SessionsMax and SessionBytesMax limit the number of sessions in the group and the size of
	// their results. The group evicts the session that has not been used for the longest time. The
	// leader's values apply whenever a session is opened, and the size of the leader's results
	// counts. Defaults 4,096 and 64 MiB.
	SessionsMax, SessionBytesMax int
	// UncommittedBytesMax limits the size of a leader's entries that are not committed, or not on
	// its own disk. Default 64 MiB.
	UncommittedBytesMax int
	// UnappliedBytesMax limits the size of the entries that wait for the machine. Further committed
	// entries stay in the log, and a leader rejects proposals with OVERLOADED. Default 64 MiB.
	UnappliedBytesMax int
	// RequestsMax and RequestBytesMax limit the requests in the mailbox. Further ones are rejected
	// with OVERLOADED. Defaults 16,384 and 64 MiB.
	RequestsMax, RequestBytesMax int
	// PendingMax and PendingBytesMax limit the proposals without a reply, and separately the reads
	// without a reply. Further ones are rejected with OVERLOADED. If the machine is slow, choose a
	// PendingMax that it applies within RequestTimeout. Defaults 16,384 and 64 MiB.
	PendingMax, PendingBytesMax int
	// SubscribersMax limits the subscribers of this member. Further ones are rejected with
	// OVERLOADED. Default 65,536.
	SubscribersMax int
	// PeerBytesMax limits the messages from other members in the mailbox. Further ones are dropped,
	// and the protocol repeats them. Default 64 MiB.
	PeerBytesMax int
	// SnapshotEntries is the number of applied entries between two snapshots. With [Unlimited], the
	// member takes a snapshot only on request, or when the store needs space. The default is
	// 65,536, or one for each 256 bytes of the last snapshot if that is more.
	SnapshotEntries int
	// RetainEntries is the number of entries that stay in the log although the snapshot covers
	// them, unless the store needs their files. A negative number means none. Default 4,096.
	RetainEntries int
	// SnapshotBytes is the size of the applied entries after which a snapshot is due before
	// SnapshotEntries. If the last snapshot is larger, its size applies. Default 64 MiB, or
	// [Unlimited] if SnapshotEntries is.
	SnapshotBytes int
	// RetainBytes limits the size of the RetainEntries. Default 32 MiB, or [Unlimited] if
	// RetainEntries is set.
	RetainBytes int
}

// Member is a founding member.
type Member struct {
	ID ID
	// Address is the member's address for the transport: HOST:PORT for raftremote, as in the Config
	// of the other system. The memory transport needs none.
	Address string
}

// Validate returns an error with all faults of the configuration.
func (c Config) Validate() error {
	return c.internal().Validate()
}

func (c Config) internal() config.Config {
	members := make([]node.Member, 0, len(c.Members))
	for _, m := range c.Members {
		members = append(members, node.Member{ID: m.ID, Address: m.Address})
	}
	return config.Config{
		Group: c.Group, ID: c.ID, Members: members, Contacts: c.Contacts, Version: c.Version,
		Skip: c.Skip, Priority: c.Priority, Store: c.Store, Transport: c.Transport,
		Logger: c.Logger, OnFailure: c.OnFailure, OnStopped: c.OnStopped, Compress: c.Compress,
		Limits: config.Limits(c.Limits),
	}
}
