package node

// An Action is an operation that the node requests. The caller executes actions in order. All
// actions after a [Sync] wait for it, and no others do. In the result of [Node.Step], only Sends
// follow the Sync. One Send may overtake another. All other actions keep their order across steps.
//
// Actions and the data that they point to are valid until the next Step. The caller may keep
// entries, which are immutable, and configurations.
type Action interface{ isAction() }

// Send sends Message to member To. Delivery may fail silently.
type Send struct {
	To      ID
	Message Message
}

// Sync makes all staged writes of the log durable. [Synced] reports its completion. The actions
// after a Sync wait until all writes up to Seq are durable. A Sync may repeat the Seq of an earlier
// Sync, so that new actions wait for the same writes.
type Sync struct{ Seq uint64 }

// Apply delivers a contiguous run of committed entries. They are durable in the local log, unless
// the driver has sent [ApplyUnsynced]. Runs follow each other without a gap, except at a
// [RestoreSnapshot]. They contain entries of every kind, but only entries of kind [EntryCommand]
// concern the state machine. [MachineApplied] reports that the state machine has applied them.
// While too many bytes are unapplied, the node emits no further Apply.
type Apply struct{ Entries []Entry }

// ReadEntries requests entries that the log no longer has in memory. [EntriesRead] returns them. If
// Requester is this member's own ID, the entries are needed for Apply, so the driver may delay the
// read while the state machine is behind.
type ReadEntries struct {
	Requester ID
	Lo, Hi    Index // Hi is exclusive
	BytesMax  int   // one entry may exceed it
}

// TakeSnapshot requests a snapshot of the state machine after exactly the entries that precede this
// action. [SnapshotSaved] or [SnapshotFailed] reports the outcome.
type TakeSnapshot struct{ Meta SnapshotMeta }

// SendSnapshot sends the snapshot Message.Meta to a member, after Message itself. [SnapshotSent]
// reports the outcome.
type SendSnapshot struct {
	To      ID
	Message *InstallSnapshot
}

// AcceptSnapshot requests the data of the snapshot that Message offers. [SnapshotReceived] reports
// that the data is durable. A newer AcceptSnapshot replaces an older one.
type AcceptSnapshot struct{ Message *InstallSnapshot }

// RestoreSnapshot replaces the state machine's state with a snapshot. [Restored] reports its
// completion. The action also occurs in the first step after a restart.
type RestoreSnapshot struct{ Meta SnapshotMeta }

// MembershipChanged reports a configuration twice: when it takes effect, and when it is committed.
// A configuration takes effect when its entry is appended, or when a newer uncommitted
// configuration is truncated. If several take effect in one step, only the newest is reported. For
// the initial configuration, use [Node.Configuration].
type MembershipChanged struct {
	Configuration Configuration
	// Index is the index of the configuration's entry.
	Index     Index
	Committed bool
}

// LeaderChanged reports the leader of Term. Leader is None if no leader is known.
type LeaderChanged struct {
	Leader ID
	Term   Term
}

// Accepted reports that the log contains Count commands of the batch, starting at Offset, or the
// configuration of a membership change. The entries start at index First. If the request repeats an
// earlier change, the node may have applied First long ago.
//
// If a later [Apply] contains an entry with a higher term than Term, the accepted entries that have
// not been applied by then are lost. If a [RestoreSnapshot] covers them, their outcome is unknown.
type Accepted struct {
	Offset, Count int
	First         Index
	// Term is the term of the entries. It is zero for a change that was made long ago.
	Term Term
}

// Rejected reports that Count commands of the batch, starting at Offset, were not appended. For an
// event other than [Propose], it reports that the event's request was rejected.
type Rejected struct {
	Offset, Count int
	// Err is one of the errors of this package.
	Err error
}

// ReadReady reports that a read is linearizable once the state machine has applied Index.
type ReadReady struct {
	ID    uint64
	Index Index
}

// ReadFailed reports that a [ReadIndex] failed.
type ReadFailed struct {
	ID  uint64
	Err error
}

// TransferEnded reports the end of a leadership transfer. Err is nil if Target is the leader.
type TransferEnded struct {
	Target ID
	Err    error
}

// ProtocolViolation reports a message that no correct member sends, or that contradicts a committed
// entry. The node has ignored the message, except that it may have set [Status.ContradictedBy]. An
// operator must find the cause: the peer is faulty, another member pretends to be this peer, or the
// group has lost data.
type ProtocolViolation struct {
	Peer   ID
	Kind   Violation
	Detail string
	// Message is the faulty message.
	Message Message
}

// IncarnationMismatch reports that member By expects a different incarnation of this member's
// storage, and therefore does not count this member's votes and acknowledgements. To repair this,
// remove the member from the group and add it again. The node reports it once for each term of By.
type IncarnationMismatch struct{ By ID }

// StorageOutdated reports that the storage lacks data that the member has acknowledged: the storage
// is a copy, an old backup, or has lost durable writes. The member keeps its data, but has a new
// incarnation. Its votes and acknowledgements do not count until the leader has removed it and
// added it again.
type StorageOutdated struct {
	// Peer is the member that has newer data.
	Peer   ID
	Reason string
}

// DiskStalled reports that the oldest pending write is taking longer than [Config].DiskStallTicks.
// The node reports the beginning of a stall. [DiskRecovered] reports the end.
type DiskStalled struct {
	// Ticks is the age of the oldest write.
	Ticks int
	// SteppedDown reports that this member has just stopped leading, or is transferring its
	// leadership.
	SteppedDown bool
}

// DiskRecovered reports the end of a stall.
type DiskRecovered struct {
	// Ticks is the duration of the stall, measured from the write that stalled.
	Ticks int
}

func (*Send) isAction()                {}
func (*Sync) isAction()                {}
func (*Apply) isAction()               {}
func (*ReadEntries) isAction()         {}
func (*TakeSnapshot) isAction()        {}
func (*SendSnapshot) isAction()        {}
func (*AcceptSnapshot) isAction()      {}
func (*RestoreSnapshot) isAction()     {}
func (*MembershipChanged) isAction()   {}
func (*LeaderChanged) isAction()       {}
func (*Accepted) isAction()            {}
func (*Rejected) isAction()            {}
func (*ReadReady) isAction()           {}
func (*ReadFailed) isAction()          {}
func (*TransferEnded) isAction()       {}
func (*ProtocolViolation) isAction()   {}
func (*IncarnationMismatch) isAction() {}
func (*StorageOutdated) isAction()     {}
func (*DiskStalled) isAction()         {}
func (*DiskRecovered) isAction()       {}
