package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// TakeSnapshot implements raft.Client.TakeSnapshot.
func (c *Client) TakeSnapshot(ctx context.Context, member *actor.PID) (node.Index, error) {
	return c.askMember(ctx, member, request.Snapshot)
}

// OpenSnapshot implements raft.Client.OpenSnapshot. With acceptsCompressed, the data has the form
// in which the member stores it. Closing data notifies the member at once, so that a process that
// exits afterwards does not hold up the next backup.
func (c *Client) OpenSnapshot(
	ctx context.Context, member *actor.PID, acceptsCompressed bool,
) (meta node.SnapshotMeta, data io.ReadCloser, err error) {
	if _, err := c.Ready(ctx, member); err != nil {
		return meta, nil, err
	}
	return c.DownloadSnapshot(ctx, member, 0, acceptsCompressed)
}

// BeginSnapshot makes an up-to-date member begin a snapshot, and returns its index without waiting
// until it is written.
func (c *Client) BeginSnapshot(ctx context.Context, member *actor.PID) (node.Index, error) {
	if _, err := c.Ready(ctx, member); err != nil {
		return 0, err
	}
	request := &raftpb.ReadSnapshot{Index: stream.BeginIndex}
	reply, err := requestInline(ctx, c.system, member, request, c.closed)
	if begun, ok := reply.(*raftpb.SnapshotPart); ok {
		return node.Index(begun.Index), nil
	}
	return 0, cmp.Or(err, fmt.Errorf("unexpected reply %T", reply))
}

// CheckBackupRights returns an error unless a member lets this client read its snapshots. It asks
// for a snapshot that cannot exist, so the member neither takes nor keeps one.
func (c *Client) CheckBackupRights(ctx context.Context, member *actor.PID) error {
	const beyondAll = 1 << 62
	_, err := requestInline(ctx, c.system, member, &raftpb.ReadSnapshot{Index: beyondAll}, c.closed)
	if errors.Is(err, raftpb.ErrFailedPrecondition) {
		return nil
	}
	return err
}

// KeepInterval is the time after which a client should repeat [KeepSnapshot].
const KeepInterval = stream.IdleMax / 4

// KeepSnapshot asks a member to keep a snapshot for another minute. The request may be lost.
func KeepSnapshot(system *actor.ActorSystem, member *actor.PID, index node.Index) {
	delivery.Post(system, member, &raftpb.ReadSnapshot{Index: uint64(index), PartBytes: 1})
}

// DownloadSnapshot is like OpenSnapshot, but does not wait until the member is ready. index is the
// result of [Client.BeginSnapshot], or zero for a new snapshot.
func (c *Client) DownloadSnapshot(
	ctx context.Context, member *actor.PID, index node.Index, acceptsCompressed bool,
) (meta node.SnapshotMeta, data io.ReadCloser, err error) {
	s := &snapshotDownload{
		client: c, member: member, acceptsCompressed: acceptsCompressed, index: uint64(index),
	}
	first, err := s.open(ctx)
	if err != nil {
		return meta, nil, err
	}
	configuration, err := node.DecodeConfiguration(first.Configuration)
	if data = io.NopCloser(bytes.NewReader(first.Data)); !isLastPart(first) {
		s.index, s.size, data = first.Index, first.Size, s
		s.parts = stream.NewReader(ctx, s.streamConfig(first.Data))
	}
	return node.SnapshotMeta{
		Index: node.Index(first.Index), Term: node.Term(first.Term), Time: first.TimeUnixNano,
		Configuration: configuration, ConfigurationIndex: node.Index(first.ConfigurationIndex),
	}, data, err
}

// backupOutageMin is how long a backup waits for a member that it cannot reach. The caller has
// already written the earlier parts, so the backup cannot continue at another member.
const backupOutageMin = 30 * time.Second

// A snapshotDownload reads a member's snapshot.
type snapshotDownload struct {
	client            *Client
	member            *actor.PID
	acceptsCompressed bool
	// index is zero before the first part, unless the snapshot has already begun. streamID is set
	// only if the snapshot is streamed from the state, without a file.
	index, streamID uint64
	// size is the size of the snapshot, if it has a file.
	size  int64
	parts *stream.Reader
}

// open makes the member take a snapshot unless one has begun, and returns the first part.
func (s *snapshotDownload) open(ctx context.Context) (*raftpb.SnapshotPart, error) {
	c := s.client
	for {
		var err error
		if s.index == 0 {
			o := c.newRequestTo(ctx, s.member, request.Snapshot)
			o.first.Purpose = request.ForBackup
			_, err = c.run(o)
		}
		if s.streamID = 0; errors.Is(err, raftpb.ErrNoSpace) {
			s.streamID = rand.Uint64() | 1
		} else if err != nil {
			return nil, err
		}
		request := s.newRequest(stream.Request{Bytes: stream.FirstPartBytes})
		reply, err := requestInline(ctx, c.system, s.member, request, c.closed)
		if first, ok := reply.(*raftpb.SnapshotPart); ok && first.Offset == 0 {
			return first, nil
		} else if err == nil {
			err = fmt.Errorf("unexpected reply %T", reply)
		}
		if s.streamID != 0 {
			delivery.Post(c.system, s.member,
				s.newRequest(stream.Request{Offset: stream.BackupEnd}))
		}
		if !errors.Is(err, raftpb.ErrOverloaded) ||
			retry.Sleep(ctx, pauseTicksMax*clientTick) != nil {
			return nil, s.failure(err)
		}
	}
}

func (s *snapshotDownload) newRequest(r stream.Request) proto.Message {
	m := &raftpb.ReadSnapshot{
		Index: s.index, Offset: r.Offset, PartBytes: r.Bytes, DoneOffset: r.Done,
		AcceptsCompressed: s.acceptsCompressed,
	}
	if s.streamID != 0 {
		m.Index, m.Tag = stream.BackupIndex, s.streamID
	}
	return m
}

func (s *snapshotDownload) streamConfig(first []byte) stream.Config {
	cfg := stream.Config{
		System: s.client.system, Member: s.member, Closed: s.client.closed,
		First: first, OutageMin: backupOutageMin,
		Encode: s.newRequest,
		Decode: func(reply any) (stream.Part, error) {
			part, ok := reply.(*raftpb.SnapshotPart)
			if !ok {
				return stream.Part{}, fmt.Errorf("unexpected reply %T", reply)
			}
			// A member that has lost its store may have a different snapshot at the same index.
			if s.streamID == 0 && part.Size != s.size {
				return stream.Part{}, fmt.Errorf("the snapshot at %d now has %d bytes instead of "+
					"%d: start again", s.index, part.Size, s.size)
			}
			return stream.Part{Data: part.Data, IsLast: isLastPart(part)}, nil
		},
	}
	if s.streamID != 0 {
		cfg.End = s.newRequest(stream.Request{Offset: stream.BackupEnd})
	} else if delivery.IsLocal(cfg.System, s.member) {
		cfg.Recycle = transfer.Recycle
	}
	return cfg
}

func isLastPart(p *raftpb.SnapshotPart) bool { return p.Offset+int64(len(p.Data)) >= p.Size }

// Read implements [io.Reader].
func (s *snapshotDownload) Read(p []byte) (int, error) {
	n, err := s.parts.Read(p)
	if err == nil || err == io.EOF {
		return n, err
	}
	if errors.Is(err, stream.ErrClosed) {
		err = ErrClosed
	}
	return n, s.failure(err)
}

// Close implements [io.Closer]. It returns nil.
func (s *snapshotDownload) Close() error {
	s.parts.Close()
	return nil
}

func (s *snapshotDownload) failure(err error) error {
	return fmt.Errorf("raft: reading a snapshot of %s: %w", s.member.Id, err)
}
