package raft

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/transfer"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// receiversMax limits the receivers of snapshots, including the stopped ones whose storage hangs.
const receiversMax = 2

// snapshotTransfers are the transfers of a member: at most one to each peer, and one from a peer.
// Owned by the raft actor.
type snapshotTransfers struct {
	senders map[ID]*transfer.Transfer
	// receiver is the running receiver, or nil. newest is the last one that was started.
	receiver, newest *transfer.Transfer
	// running counts the receivers that have not stopped.
	running atomic.Int64
	// lastID numbers the senders. It starts at a random number, so that a peer does not confuse
	// them with those before a restart.
	lastID uint64
	// requests wait for a snapshot that covers their index.
	requests []*request
	// reads counts the parts that are being read for clients. Any goroutine uses it.
	reads atomic.Int64
}

// serveSnapshotRequests answers the requests that the latest snapshot covers, and takes another one
// for the rest.
func (r *raftActor) serveSnapshotRequests() {
	r.updateStatus()
	s, saved := &r.snapshots, r.node.Status().Snapshot
	s.requests = slices.DeleteFunc(s.requests, func(c *request) bool {
		if c.index <= saved {
			c.answer(r.system, reply{index: saved})
		}
		return c.answered.Load()
	})
	if len(s.requests) > 0 {
		r.step(&node.RequestSnapshot{})
	}
}

// snapshotEnded reports a snapshot to the node and to the requests for it.
func (r *raftActor) snapshotEnded(m *snapshotEnded) {
	if m.err != nil {
		r.snapshotFailed(m)
		return
	}
	r.publishedStatus.resolve(Problem_SNAPSHOT_FAILED)
	r.stats.metrics.Load().count(snapshotsTaken)
	r.stats.savedSnapshot.Store(&SavedSnapshot{
		Index: uint64(m.meta.Index), Bytes: m.bytes, DurationMs: m.took.Milliseconds(),
		TimeUnixMs: time.Now().UnixMilli(),
	})
	r.step(&node.SnapshotSaved{Meta: m.meta})
	r.serveSnapshotRequests()
	if r.keepSnapshot(m.meta.Handle) {
		r.publish(&SnapshotSaved{Group: r.cfg.Group, Member: r.cfg.ID, Index: m.meta.Index})
	}
}

// snapshotFailed reports a failed snapshot. The node requests the next one after the usual number
// of entries.
func (r *raftActor) snapshotFailed(m *snapshotEnded) {
	args := []any{"index", uint64(m.meta.Index), "error", m.err}
	var panicked *machinePanic
	if errors.As(m.err, &panicked) {
		args = append(args, "stack", panicked.stack)
	}
	r.logger.Error("snapshot failed", args...)
	r.reportProblem(Problem_SNAPSHOT_FAILED, 0,
		"no snapshot was taken, and the log keeps growing: %v", m.err)
	r.publish(&SnapshotFailed{
		Group: r.cfg.Group, Member: r.cfg.ID, Index: m.meta.Index,
		Err: m.err,
	})
	r.step(&node.SnapshotFailed{Index: m.meta.Index})
	rejected := newRejected(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED, "%v", m.err)
	for _, c := range r.snapshots.requests {
		c.reject(r.system, rejected)
	}
	r.snapshots.requests = nil
}

// snapshotReadsMax limits the parts that are being read for clients.
const snapshotReadsMax = 64

// startSnapshotRead answers on another goroutine, because the disk may be slow. It is safe for
// concurrent use.
func (r *raftActor) startSnapshotRead(m *ReadSnapshot, sender *actor.PID) {
	if r.snapshots.reads.Add(1) > snapshotReadsMax {
		r.snapshots.reads.Add(-1)
		r.rejectSender(sender, withTag(rejectOverloaded("too many backups at once"), m.Tag))
		return
	}
	go func(m *ReadSnapshot) {
		defer r.snapshots.reads.Add(-1)
		async.Send(r.system, sender, r.readSnapshot(m))
	}(proto.CloneOf(m))
}

func (r *raftActor) readSnapshot(m *ReadSnapshot) (reply any) {
	latest := r.publishedStatus.latestSnapshot()
	index := cmp.Or(Index(m.Index), latest.Index)
	meta, size, data, err := r.readers.Read(r.storage, latest, index, m.Offset)
	switch {
	case err != nil && r.publishedStatus.latestSnapshot().Index != latest.Index:
		return r.readSnapshot(m) // a newer one has just replaced it
	case err != nil:
		return withTag(newRejected(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED, "%v", err), m.Tag)
	}
	return &SnapshotPart{
		Index: uint64(meta.Index), Term: uint64(meta.Term), TimeUnixNano: meta.Time,
		Configuration:      meta.Configuration.Encode(),
		ConfigurationIndex: uint64(meta.ConfigurationIndex),
		Size:               size, Offset: m.Offset, Data: data, Tag: m.Tag,
	}
}

// sendSnapshot starts to send a snapshot, and ends an earlier attempt.
func (r *raftActor) sendSnapshot(a *node.SendSnapshot) {
	s := &r.snapshots
	if old := s.senders[a.To]; old != nil {
		r.ctx.Stop(old.PID)
	}
	s.lastID++
	address := r.addressOf(a.To)
	t := &transfer.Transfer{Peer: a.To, ID: s.lastID}
	snapshot := node.Clone(a.Message).(*node.InstallSnapshot)
	t.PID = r.spawnTransfer(&transfer.Sender{
		Transfer: t, Storage: r.storage, Owner: r.self, Snapshot: snapshot,
		Send: func(e *node.PeerEnvelope) { r.sendTo(t.Peer, address, e) },
	})
	if s.senders == nil {
		s.senders = map[ID]*transfer.Transfer{}
	}
	s.senders[a.To] = t
	r.logger.Info("sending a snapshot", "to", uint64(a.To), "index", uint64(snapshot.Meta.Index))
}

func (r *raftActor) spawnTransfer(child actor.Actor) *actor.PID {
	return r.ctx.Spawn(r.cfg.criticalChildProps(r.self, func() actor.Actor { return child }))
}

// snapshotSent handles the end of a sender, unless another one has replaced it.
func (r *raftActor) snapshotSent(m *transfer.Sent) {
	peer := m.Transfer.Peer
	if r.snapshots.senders[peer] != m.Transfer {
		return
	}
	delete(r.snapshots.senders, peer)
	if m.Err != nil {
		r.logger.Warn("sending a snapshot failed", "to", uint64(peer), "error", m.Err)
	} else {
		r.stats.metrics.Load().count(snapshotsSent)
	}
	r.step(&node.SnapshotSent{Peer: peer, OK: m.Err == nil})
}

// onAck delivers an acknowledgement to its sender.
func (t *snapshotTransfers) onAck(r *raftActor, e *node.PeerEnvelope) {
	if s := t.senders[e.From]; s != nil && s.ID == e.Ack.Transfer {
		s.Deliver(r.system, e.Ack)
	}
}

// tick delivers a tick to all transfers, in a fixed order.
func (t *snapshotTransfers) tick(r *raftActor) {
	for _, id := range slices.Sorted(maps.Keys(t.senders)) { // including removed members
		t.senders[id].Deliver(r.system, transfer.Tick{})
	}
	if t.receiver != nil {
		t.receiver.Deliver(r.system, transfer.Tick{})
	}
}

// onChunk delivers a chunk to the receiver. With the first chunk, the node decides whether the
// member needs the snapshot.
func (r *raftActor) onChunk(e *node.PeerEnvelope) {
	s, c := &r.snapshots, e.Chunk
	if c.Snapshot == nil || c.Snapshot.From != e.From {
		return
	}
	if !s.receiver.Matches(e) && c.Offset == 0 {
		if s.running.Load() >= receiversMax {
			return // the storage hangs; the sender repeats the chunk
		}
		r.receive.Message = node.Clone(c.Snapshot)
		for _, a := range r.step(&r.receive) {
			if _, ok := a.(*node.AcceptSnapshot); ok {
				r.receiveSnapshot(e)
			}
		}
	}
	switch {
	case r.failure != nil:
	case s.receiver.Matches(e):
		s.receiver.Deliver(r.system, c)
	// the first chunk is late; the sender repeats this one
	case c.Offset > 0 && !s.newest.Matches(e):
	default: // the snapshot is not needed, is durable, or has failed
		done := c.Offset == 0 || s.newest.IsDone
		r.send(&node.PeerEnvelope{To: e.From, Ack: &node.SnapshotAck{
			Transfer: c.Transfer, Done: done,
			Failed: !done,
		}})
	}
}

// receiveSnapshot starts to receive a snapshot, and ends an earlier attempt.
func (r *raftActor) receiveSnapshot(first *node.PeerEnvelope) {
	s := &r.snapshots
	if s.receiver != nil {
		r.ctx.Stop(s.receiver.PID)
	}
	s.running.Add(1)
	t := &transfer.Transfer{Peer: first.From, ID: first.Chunk.Transfer}
	snapshot := node.Clone(first.Chunk.Snapshot).(*node.InstallSnapshot)
	address := r.addressOf(t.Peer)
	t.PID = r.spawnTransfer(&transfer.Receiver{
		Transfer: t, Storage: r.storage, Owner: r.self, Snapshot: snapshot,
		Send:    func(e *node.PeerEnvelope) { r.sendTo(t.Peer, address, e) },
		Running: &s.running,
	})
	s.receiver, s.newest = t, t
	r.logger.Info("receiving a snapshot", "from", uint64(t.Peer), "index",
		uint64(snapshot.Meta.Index))
}

// snapshotReceived installs a snapshot, and then acknowledges all of it.
func (r *raftActor) snapshotReceived(m *transfer.Received) {
	t := m.Transfer
	t.IsDone = m.Err == nil
	if r.snapshots.receiver == t {
		r.snapshots.receiver = nil
	}
	if m.Err != nil {
		r.logger.Warn("receiving a snapshot failed", "from", uint64(t.Peer), "error", m.Err)
	} else {
		r.stats.metrics.Load().count(snapshotsInstalled)
		r.step(&node.SnapshotReceived{Message: m.Snapshot, Handle: m.Handle})
		r.keepSnapshot(m.Handle)
	}
	if r.failure == nil {
		r.send(&node.PeerEnvelope{To: t.Peer, Ack: &node.SnapshotAck{
			Transfer: t.ID, Received: m.Bytes, Done: m.Err == nil, Failed: m.Err != nil,
		}})
	}
}

// keepSnapshot reports whether the log uses a snapshot that the node has just received.
// Otherwise it came too late, and keepSnapshot drops it.
func (r *raftActor) keepSnapshot(handle any) bool {
	if r.isStopped() {
		return false // the store drops it when the member opens it again
	}
	if r.storage.Log().Snapshot().Handle == handle {
		return true
	}
	r.storage.DropSnapshot(handle)
	return false
}

// A snapshotWriterActor writes a view of the machine to the storage, reports snapshotEnded, and
// stops.
type snapshotWriterActor struct {
	storage node.Storage
	member  *actor.PID
	meta    node.SnapshotMeta
	header  []byte
	view    View
	// isStopping: the member stops, so the snapshot is not needed.
	isStopping *atomic.Bool
}

func (s *snapshotWriterActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		start := time.Now()
		handle, bytes, err := s.write()
		s.view, s.header = nil, nil // a parent still refers to its last child
		s.meta.Handle = handle
		ctx.Send(s.member, &snapshotEnded{s.meta, err, bytes, time.Since(start)})
		ctx.Stop(ctx.Self())
	}
}

func (s *snapshotWriterActor) write() (handle any, bytes int64, err error) {
	writer, err := s.storage.CreateSnapshot(s.meta)
	if err != nil {
		_ = s.releaseView()
		return nil, 0, fmt.Errorf("raft: creating the snapshot at %d: %w", s.meta.Index, err)
	}
	defer writer.Abort()
	written := &errorRecordingWriter{to: writer, isStopping: s.isStopping}
	err = callMachine("WriteTo", func() error {
		if _, err := written.Write(s.header); err != nil {
			return err
		}
		_, err := s.view.WriteTo(written)
		return err
	})
	released := s.releaseView()
	if written.err != nil {
		return nil, 0, fmt.Errorf("raft: writing the snapshot at %d: %w", s.meta.Index, written.err)
	}
	if err = cmp.Or(err, released); err != nil {
		return nil, 0, fmt.Errorf("raft: writing the machine's state to the snapshot at %d: %w",
			s.meta.Index, err)
	}
	if handle, err = writer.Commit(); err != nil {
		return nil, 0, fmt.Errorf("raft: making the snapshot at %d durable: %w", s.meta.Index, err)
	}
	return handle, written.bytes, nil
}

// releaseView releases the view before the snapshot is committed, so that a panic leaves no
// snapshot.
func (s *snapshotWriterActor) releaseView() error {
	return callMachine("Release", func() error {
		s.view.Release()
		return nil
	})
}

// An errorRecordingWriter records the errors of the storage, to distinguish them from those of the
// machine. Its writes fail when the member stops.
type errorRecordingWriter struct {
	to         io.Writer
	isStopping *atomic.Bool
	bytes      int64
	err        error
}

func (w *errorRecordingWriter) Write(p []byte) (int, error) {
	if w.isStopping.Load() {
		return 0, errStopping
	}
	n, err := w.to.Write(p)
	w.bytes += int64(n)
	if err != nil && w.err == nil {
		w.err = err
	}
	return n, err
}

var errStopping = errors.New("raft: the member is stopping")
