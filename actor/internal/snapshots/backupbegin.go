package snapshots

import (
	"errors"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A backup of durable grains pauses the messages between their partitions until each partition has
// fixed the state that it will send. Writing that state may take minutes, but it is fixed as soon
// as its snapshot begins. So a client can ask for the index of a snapshot that has only begun
// (stream.BeginIndex), and read that snapshot later.
//
// A member writes one snapshot at a time. To begin at once, it abandons a running snapshot for
// which only earlier backups wait. The new snapshot serves the compaction of the log just as well.
// An earlier backup has probably been interrupted, and otherwise starts again.

var errSuperseded = errors.New("a backup needs a newer snapshot")

// A beginRequest is the responder of a snapshot request whose sender waits only for the beginning.
// It is safe for concurrent use.
type beginRequest struct {
	backups *backups
	sender  *actor.PID
	tag     uint64
	// index is the index that the sender was told, or zero.
	index atomic.Uint64
}

// begin asks the member for a snapshot. It is safe for concurrent use.
func (b *backups) begin(m *raftpb.ReadSnapshot, sender *actor.PID) {
	b.Mailbox.PostUserMessage(&request.Request{
		Kind: request.Snapshot, Purpose: request.ForBackup, Timeout: request.TimeoutMax,
		Responder: &beginRequest{backups: b, sender: sender, tag: m.Tag},
	})
}

// announce sends the index of the snapshot, unless the sender already has it.
func (r *beginRequest) announce(index node.Index) {
	if r.index.CompareAndSwap(0, uint64(index)) {
		r.backups.unfinished.Store(uint64(index))
		reply := &raftpb.SnapshotPart{Index: uint64(index), Tag: r.tag}
		delivery.Send(r.backups.System, r.sender, reply)
	}
}

// OnReply opens the finished snapshot, so that it outlasts a newer one until the client reads it.
func (r *beginRequest) OnReply(_ *request.Request, reply request.Reply) {
	switch b := r.backups; {
	case reply.Rejected == nil:
		r.announce(reply.Index)
		go b.readSnapshot(&raftpb.ReadSnapshot{Index: r.index.Load(), PartBytes: 1})
	case r.index.Load() == 0:
		b.RejectSender(r.sender, reject.WithTag(reply.Rejected, r.tag))
	}
	r.backups.unfinished.CompareAndSwap(r.index.Load(), 0)
}

// serveBeginRequests announces the running snapshot to the requests that it covers. If it is too
// old for one, and only backups wait, it is abandoned.
func (s *ownSnapshots) serveBeginRequests() {
	isOrdinary := func(c *request.Request) bool {
		_, isBegin := c.Responder.(*beginRequest)
		return !isBegin
	}
	for _, c := range s.requests {
		switch r, isBegin := c.Responder.(*beginRequest); {
		case !isBegin || s.running == 0:
		case c.Index <= s.running:
			r.announce(s.running)
		case !slices.ContainsFunc(s.requests, isOrdinary):
			s.superseded.Store(uint64(s.running))
		}
	}
}

// A supersedableWriter fails once its snapshot is abandoned.
type supersedableWriter struct {
	node.SnapshotWriter
	index      node.Index
	superseded *atomic.Uint64
}

// Write implements [node.SnapshotWriter].
func (w supersedableWriter) Write(p []byte) (int, error) {
	if w.superseded.Load() == uint64(w.index) {
		return 0, errSuperseded
	}
	return w.SnapshotWriter.Write(p)
}
