package snapshots

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/replay"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Manager takes, sends and receives the snapshots of one member, and serves its backups.
type Manager struct {
	member    *core.Member
	own       ownSnapshots
	transfers snapshotTransfers
	backups   backups
	streams   backupStreams
}

// New returns the manager of a member whose storage has just been opened.
func New(
	member *core.Member, addresses *peers.AddressBook, outbox *peers.Outbox, syncs *peers.Syncs,
	applyQueue *applyqueue.Queue, diskSpace *diskspace.Tracker, replayCheck *replay.Check,
) *Manager {
	m := &Manager{member: member}
	m.own = ownSnapshots{
		Member: member, applyQueue: applyQueue, replay: replayCheck,
		confirmations: confirmations{Member: member, syncs: syncs},
	}
	m.transfers = snapshotTransfers{
		Member: member, addresses: addresses, outbox: outbox, snapshots: &m.own,
		diskSpace: diskSpace, lastID: member.Config.Seed,
	}
	m.streams = backupStreams{Member: member}
	m.backups = backups{Member: member, streams: &m.streams}
	m.PublishLatest()
	return m
}

// Start begins the jump of a member that was just recovered. Call it before the first tick.
func (m *Manager) Start() { m.own.beginJump() }

// IsReport reports whether the raft actor must pass a message to [Manager.OnReport].
func IsReport(message any) bool {
	switch message.(type) {
	case compactionNeeded, snapshotDamaged, snapshotStalled, snapshotWithheld, apply.Replayed,
		*apply.SnapshotEnded, *apply.SnapshotDeferred, *apply.SnapshotTried, *apply.Restored,
		*transfer.Sent, *transfer.Received:
		return true
	}
	return false
}

// OnReport handles a message about a snapshot from the storage, the applier or a transfer.
func (m *Manager) OnReport(message any) {
	switch report := message.(type) {
	case *apply.Started:
		m.own.updateProblem()
	case compactionNeeded:
		m.own.compact()
	case snapshotDamaged:
		m.own.onDamaged(report)
	case snapshotStalled:
		m.own.onStalled(report)
	case snapshotWithheld:
		m.own.onWithheld(report.index)
	case apply.Replayed:
		m.own.onReplayed(report)
	case *apply.SnapshotEnded:
		m.own.onEnded(report)
	case *apply.SnapshotDeferred:
		m.own.onDeferred(report)
	case *apply.SnapshotTried:
		m.own.onTried(report)
	case *apply.Restored:
		m.own.onRestored(report)
	case *transfer.Sent:
		m.transfers.snapshotSent(report)
	case *transfer.Received:
		m.transfers.snapshotReceived(report)
	}
}

// OnPeer handles an envelope that contains a chunk of a snapshot, or an acknowledgement of chunks.
func (m *Manager) OnPeer(e *node.PeerEnvelope) {
	if e.Chunk != nil {
		m.transfers.onChunk(e)
	} else {
		m.transfers.onAck(e)
	}
}

// Tick advances the transfers, and starts a snapshot or a trial that is due.
func (m *Manager) Tick() {
	m.transfers.tick()
	m.own.takeIfDue(m.own.applyQueue.Applied())
	m.own.takeWithheld()
	m.own.advanceJump()
	m.own.tryIfDue()
}

// TicksUntilDue returns the number of ticks after which the raft actor must call Tick.
func (m *Manager) TicksUntilDue() int64 {
	if m.transfers.isBusy() || m.own.isJumping() {
		return 1
	}
	return m.own.ticksUntilTrial()
}

// AwaitsDisk reports whether a saved snapshot waits for a sync of the log.
func (m *Manager) AwaitsDisk() bool {
	return len(m.own.unadopted) > 0 || len(m.own.confirmations.waiting) > 0
}

// OnSynced passes the saved snapshots whose entries are now durable to the node. It also confirms
// the snapshots whose log records are durable.
func (m *Manager) OnSynced() {
	m.own.adoptDurable()
	m.own.confirmations.sendDurable()
}

// Take answers a TakeSnapshot request once a durable snapshot covers all entries applied so far.
func (m *Manager) Take(c *request.Request) { m.own.take(c) }

// Begin starts the snapshot that the node has requested, unless it has to be withheld.
func (m *Manager) Begin(a *node.TakeSnapshot) { m.own.begin(a.Meta) }

// Send starts the transfer that the node has requested.
func (m *Manager) Send(a *node.SendSnapshot) { m.transfers.sendSnapshot(a) }

// PublishLatest makes the log's current snapshot available to backups.
func (m *Manager) PublishLatest() { m.backups.latest.Store(new(m.member.Storage.Log().Snapshot())) }

// Close closes the snapshots that backups have opened.
func (m *Manager) Close() { m.backups.readers.Close() }

// Create returns the destination of the state machine's next snapshot. That is the storage, unless
// a streamed backup waits for the snapshot. It is safe for concurrent use.
func (m *Manager) Create(meta node.SnapshotMeta) (to apply.Destination, err error) {
	to.IsCompressed = m.member.Config.Compress
	var w node.SnapshotWriter
	if stream := m.streams.takeWaiting(); stream != nil {
		w = stream.Begin(meta)
		to.IsBackup, to.IsCompressed = true, to.IsCompressed && stream.AcceptsCompressed
	} else if m.own.isForStream.Load() {
		return to, errWithheld
	} else if w, err = m.member.Storage.CreateSnapshot(meta); err != nil {
		return to, err
	}
	w = supersedableWriter{w, meta.Index, &m.own.superseded}
	to.Writer = reportStalls(w, meta.Index, m.member.Mailbox)
	return to, nil
}

// RequestCompaction asks the member to compact its log up to an index. It is safe for concurrent
// use.
func (m *Manager) RequestCompaction(through node.Index) { m.own.onCompactionNeeded(through) }

// Read sends a part of a snapshot to a client that takes a backup. It does not block, and is safe
// for concurrent use.
func (m *Manager) Read(read *raftpb.ReadSnapshot, sender *actor.PID) {
	m.backups.startSnapshotRead(read, sender)
}

// Transfers returns the progress of the running transfers. It is safe for concurrent use.
func (m *Manager) Transfers() []*raftpb.SnapshotTransfer { return m.transfers.progress() }
