package snapshots

import (
	"errors"
	"sync"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// backupStreams serves backups while the member cannot store a snapshot, usually for lack of space.
// The state machine then streams its next snapshot to the client instead of the disk. backupStreams
// serves one client at a time, and is safe for concurrent use.
type backupStreams struct {
	*core.Member

	mu sync.Mutex
	// The fields below are guarded by mu.

	// latest is the newest stream, or nil.
	latest *transfer.Stream
	// isWaiting is true while latest waits for the state machine to begin a snapshot.
	isWaiting bool
}

var errStreamBusy = errors.New("the member is busy with another snapshot")

// read returns the reply to a request for a part of a streamed snapshot. It blocks while the state
// machine has not yet written that part.
func (b *backupStreams) read(m *raftpb.ReadSnapshot) (reply any) {
	var meta node.SnapshotMeta
	var part stream.Part
	s, err := b.streamFor(m)
	if err == nil {
		if m.Offset == stream.BackupEnd {
			s.Release()
		}
		meta, part, err = s.Read(stream.Request{
			Offset: m.Offset, Bytes: m.PartBytes, Done: m.DoneOffset,
		})
	}
	if errors.Is(err, errStreamBusy) {
		return reject.WithTag(reject.Overloaded(err.Error()), m.Tag)
	}
	if err != nil {
		rejected := reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED, "%v",
			err)
		return reject.WithTag(rejected, m.Tag)
	}
	size := m.Offset + int64(len(part.Data))
	if !part.IsLast {
		size++ // the total size is unknown; one extra byte shows that more data follows
	}
	return &raftpb.SnapshotPart{
		Index: uint64(meta.Index), Term: uint64(meta.Term), TimeUnixNano: meta.Time,
		Configuration:      meta.Configuration.Encode(),
		ConfigurationIndex: uint64(meta.ConfigurationIndex),
		Size:               size, Offset: m.Offset, Data: part.Data, Tag: m.Tag,
	}
}

// streamFor returns the stream that a request's tag identifies. For a new tag, it creates a stream
// and asks the member to take a snapshot.
func (b *backupStreams) streamFor(m *raftpb.ReadSnapshot) (*transfer.Stream, error) {
	b.mu.Lock()
	stream := b.latest
	isNew := stream == nil || stream.ID != m.Tag
	switch {
	case isNew && m.Offset != 0:
		b.mu.Unlock()
		return nil, errors.New("the snapshot is not being sent any more: start again")
	case isNew && stream != nil && !stream.HasEnded():
		b.mu.Unlock()
		return nil, errStreamBusy
	case isNew:
		stream = transfer.NewStream(m.Tag, m.AcceptsCompressed)
		b.latest, b.isWaiting = stream, true
	}
	b.mu.Unlock()
	if isNew {
		b.Mailbox.PostUserMessage(&request.Request{
			Kind: request.Snapshot, Timeout: request.TimeoutMax,
			Responder: streamRequest{b, stream},
		})
	}
	return stream, nil
}

// A streamRequest receives the reply to the snapshot request that streamFor posts.
type streamRequest struct {
	streams *backupStreams
	stream  *transfer.Stream
}

// OnReply ends the stream, because no more data will come. Either the snapshot was written to the
// stream, or a different snapshot has answered the request, or the member is stopping.
func (r streamRequest) OnReply(*request.Request, request.Reply) {
	r.streams.mu.Lock()
	defer r.streams.mu.Unlock()
	if r.streams.latest == r.stream {
		r.streams.isWaiting = false
	}
	r.stream.End(errStreamBusy)
}

// takeWaiting returns the stream that waits for a snapshot, or nil. It returns each stream only
// once.
func (b *backupStreams) takeWaiting() *transfer.Stream {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.isWaiting {
		return nil
	}
	b.isWaiting = false
	return b.latest
}
