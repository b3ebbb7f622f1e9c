package snapshots

import (
	"errors"
	"maps"
	"slices"
	"sync/atomic"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// receiversMax limits the number of actors that receive snapshots. A receiver that was asked to
// stop still counts while it is blocked in the storage.
const receiversMax = 2

// retryDelayTicksMax limits the wait before a snapshot is sent again to a member that has failed to
// store it.
const retryDelayTicksMax = 200

// snapshotTransfers tracks a member's snapshot transfers: at most one outgoing transfer per peer,
// and one incoming transfer. The raft actor owns it.
type snapshotTransfers struct {
	*core.Member
	addresses *peers.AddressBook
	outbox    *peers.Outbox
	snapshots *ownSnapshots
	diskSpace *diskspace.Tracker

	senders map[node.ID]*transfer.Transfer
	// receiver is the running incoming transfer, or nil.
	receiver *transfer.Transfer
	// newest is the latest incoming transfer, even if it has ended.
	newest *transfer.Transfer
	// running counts the receivers that have not stopped.
	running atomic.Int64
	// lastID is the ID of the latest outgoing transfer. IDs start at a random number, so that a
	// peer does not confuse transfers from before and after this member's restart.
	lastID uint64
	// retryDelays is the delay before the next transfer to each peer, in ticks. The delay doubles
	// each time the peer fails to store a snapshot.
	retryDelays map[node.ID]int
	// published lists the running transfers, for the status. Any goroutine may read it.
	published atomic.Pointer[[]*transfer.Transfer]
}

// sendSnapshot starts to send a snapshot to a peer, and stops any earlier transfer to that peer.
// But if the earlier transfer has already delivered part of the same snapshot, it continues
// instead. That happens when this member is re-elected.
func (s *snapshotTransfers) sendSnapshot(a *node.SendSnapshot) {
	if old := s.senders[a.To]; old != nil {
		if old.Index == a.Message.Meta.Index && old.Bytes.Load() > 0 {
			return
		}
		s.StopChild(old.PID)
	}
	if s.senders == nil {
		s.senders, s.retryDelays = map[node.ID]*transfer.Transfer{}, map[node.ID]int{}
	}
	s.lastID++
	snapshot := node.Clone(a.Message).(*node.InstallSnapshot)
	t := &transfer.Transfer{Peer: a.To, ID: s.lastID, Index: snapshot.Meta.Index}
	t.Address.Store(new(s.addresses.AddressOf(a.To)))
	t.PID = s.SpawnTask(&transfer.Sender{
		Transfer: t, Owner: s.Self, Snapshot: snapshot,
		Storage:    damageReportingStorage{s.Storage, s.Mailbox},
		Send:       func(e *node.PeerEnvelope) { s.sendChunk(t, e) },
		Room:       func() int { return s.outbox.ChunkRoom(t.Peer, *t.Address.Load()) },
		DelayTicks: s.retryDelays[a.To], TickInterval: s.Config.TickInterval,
	})
	s.senders[a.To] = t
	s.publish()
	s.Logger.Info("sending a snapshot", "to", uint64(a.To), "index", uint64(snapshot.Meta.Index))
}

// sendChunk sends a chunk, unless this member's state differs from the majority's state. The wrong
// state must not spread, so sendChunk then drops the chunk, and even a running transfer fails as on
// a broken link. It is safe for concurrent use.
func (s *snapshotTransfers) sendChunk(t *transfer.Transfer, e *node.PeerEnvelope) {
	if !s.IsOutvoted.Load() {
		s.outbox.SendTo(t.Peer, *t.Address.Load(), e)
	}
}

// snapshotSent handles the end of an outgoing transfer, unless a newer transfer has replaced it.
func (s *snapshotTransfers) snapshotSent(m *transfer.Sent) {
	peer := m.Transfer.Peer
	if s.senders[peer] != m.Transfer {
		return
	}
	delete(s.senders, peer)
	s.publish()
	if errors.Is(m.Err, transfer.ErrEnded) {
		s.retryDelays[peer] = min(2*s.retryDelays[peer]+1, retryDelayTicksMax)
	} else {
		delete(s.retryDelays, peer)
	}
	if m.Err != nil {
		s.Logger.Warn("sending a snapshot failed", "to", uint64(peer), "error", m.Err)
		damageReportingStorage{s.Storage, s.Mailbox}.reportIfUndecodable(m.Transfer.Index, m.Err)
	} else {
		s.Stats.Count(stats.SnapshotsSent)
	}
	s.Step(&node.SnapshotSent{Peer: peer, OK: m.Err == nil})
}

// onAck delivers a peer's acknowledgement to the actor that sends the snapshot, and reports any
// progress to the node.
func (s *snapshotTransfers) onAck(e *node.PeerEnvelope) {
	t := s.senders[e.From]
	if t == nil || t.ID != e.Ack.Transfer {
		return
	}
	t.Deliver(s.System, e.Ack)
	if e.Ack.Received > t.Bytes.Load() && !e.Ack.Failed {
		t.Bytes.Store(e.Ack.Received)
		s.Step(&node.SnapshotProgressed{Peer: t.Peer})
	}
}

// tick delivers a tick to all transfers, in a fixed order.
func (s *snapshotTransfers) tick() {
	if !s.isBusy() {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(s.senders)) {
		if t := s.senders[id]; s.isRemoved(id) {
			s.StopChild(t.PID)
			delete(s.senders, id)
			s.publish()
		} else {
			t.Address.Store(new(s.addresses.AddressOf(id)))
			t.Deliver(s.System, transfer.Tick{})
		}
	}
	switch t := s.receiver; {
	case t == nil:
	case t.Index <= s.Node.Status().Commit: // obsolete: a different leader has sent the entries
		s.StopChild(t.PID)
		t.IsDone, s.receiver = true, nil
		s.publish()
	default:
		t.Deliver(s.System, transfer.Tick{})
	}
}

// isRemoved reports whether the group has removed a member, and the node no longer sends to it.
func (s *snapshotTransfers) isRemoved(id node.ID) bool {
	_, isMember := s.Node.Configuration().Member(id)
	isPeer := func(p node.PeerStatus) bool { return p.ID == id }
	return !isMember && !slices.ContainsFunc(s.Node.Status().Peers, isPeer)
}

// isBusy reports whether a transfer is running.
func (s *snapshotTransfers) isBusy() bool { return len(s.senders) > 0 || s.receiver != nil }

// onChunk delivers a chunk to the receiver. With the first chunk, the node decides whether the
// member needs the snapshot.
func (s *snapshotTransfers) onChunk(e *node.PeerEnvelope) {
	c := e.Chunk
	if c.Snapshot == nil || c.Snapshot.From != e.From {
		return
	}
	if !s.receiver.Matches(e) && c.Offset == 0 {
		size, _ := s.chooseForm(c)
		if s.running.Load() >= receiversMax || !s.diskSpace.AllowsSnapshot(c.Snapshot.Meta, size) {
			return // the storage hangs or is full; the sender will repeat the first chunk
		}
		for _, a := range s.Step(&node.Receive{Message: node.Clone(c.Snapshot)}) {
			if _, ok := a.(*node.AcceptSnapshot); ok {
				s.receiveSnapshot(e)
			}
		}
	}
	switch {
	case s.Failure != nil:
	case s.receiver.Matches(e):
		s.receiver.Deliver(s.System, c)
	// This chunk has overtaken the transfer's first chunk. Drop it; the sender will repeat it.
	case c.Offset > 0 && !s.newest.Matches(e):
	default: // the snapshot is not needed, is durable, or has failed
		done := c.Offset == 0 || s.newest.IsDone
		s.outbox.Send(&node.PeerEnvelope{To: e.From, Ack: &node.SnapshotAck{
			Transfer: c.Transfer, Done: done,
			Failed: !done,
		}})
	}
}

// chooseForm decides whether this member receives an offered snapshot compressed, and returns the
// resulting size. A member without Config.Compress wants the snapshot uncompressed.
func (s *snapshotTransfers) chooseForm(offer *node.SnapshotChunk) (size int64, isCompressed bool) {
	if s.Config.Compress && offer.CompressedSize > 0 {
		return offer.CompressedSize, true
	}
	return offer.Size, false
}

// receiveSnapshot starts to receive a snapshot, and stops any earlier incoming transfer.
func (s *snapshotTransfers) receiveSnapshot(first *node.PeerEnvelope) {
	if s.receiver != nil {
		s.StopChild(s.receiver.PID)
	}
	s.running.Add(1)
	snapshot := node.Clone(first.Chunk.Snapshot).(*node.InstallSnapshot)
	t := &transfer.Transfer{
		Peer: first.From, ID: first.Chunk.Transfer, Index: snapshot.Meta.Index, IsIncoming: true,
	}
	size, isCompressed := s.chooseForm(first.Chunk)
	t.Size.Store(size)
	chunksMax := min(max(s.Config.PeerBytesMax/2/transfer.ChunkBytes, 1), transfer.InflightMax)
	address := s.addresses.AddressOf(t.Peer)
	t.PID = s.SpawnTask(&transfer.Receiver{
		Transfer: t, Storage: s.Storage, Owner: s.Self, Snapshot: snapshot,
		Send:    func(e *node.PeerEnvelope) { s.outbox.SendTo(t.Peer, address, e) },
		Running: &s.running, ChunksMax: uint32(chunksMax), IsCompressed: isCompressed,
	})
	s.receiver, s.newest = t, t
	s.publish()
	s.Logger.Info("receiving a snapshot", "from", uint64(t.Peer), "index",
		uint64(snapshot.Meta.Index))
}

// snapshotReceived handles the end of an incoming transfer. It installs the snapshot if the
// transfer has succeeded, and then sends the final acknowledgement.
func (s *snapshotTransfers) snapshotReceived(m *transfer.Received) {
	t := m.Transfer
	t.IsDone = m.Err == nil
	if s.receiver == t {
		s.receiver = nil
		s.publish()
	}
	if m.Err != nil {
		s.Logger.Warn("receiving a snapshot failed", "from", uint64(t.Peer), "error", m.Err)
		s.diskSpace.OnSnapshotFailed(m.Snapshot, m.Err)
	} else {
		s.Stats.Count(stats.SnapshotsInstalled)
		s.Step(&node.SnapshotReceived{Message: m.Snapshot, Handle: m.Handle})
		s.snapshots.confirmations.onRecordWritten()
		s.snapshots.keepSnapshot(m.Handle)
	}
	if s.Failure == nil {
		s.outbox.Send(&node.PeerEnvelope{To: t.Peer, Ack: &node.SnapshotAck{
			Transfer: t.ID, Received: m.Bytes, Done: m.Err == nil, Failed: m.Err != nil,
		}})
	}
}

func (s *snapshotTransfers) publish() {
	var all []*transfer.Transfer
	for _, id := range slices.Sorted(maps.Keys(s.senders)) {
		all = append(all, s.senders[id])
	}
	if s.receiver != nil {
		all = append(all, s.receiver)
	}
	s.published.Store(&all)
}

// progress returns the progress of the running transfers, for Status.Transfers. It is safe for
// concurrent use.
func (s *snapshotTransfers) progress() (all []*raftpb.SnapshotTransfer) {
	published := s.published.Load()
	if published == nil {
		return nil
	}
	for _, t := range *published {
		from, to := s.Config.ID, t.Peer
		if t.IsIncoming {
			from, to = to, from
		}
		all = append(all, &raftpb.SnapshotTransfer{
			From: uint64(from), To: uint64(to), Index: uint64(t.Index),
			ReceivedBytes: t.Bytes.Load(), TotalBytes: t.Size.Load(),
		})
	}
	return all
}
