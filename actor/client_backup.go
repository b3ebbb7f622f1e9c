package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/transfer"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// TakeSnapshot returns the index of a durable snapshot with all commands that a member has applied.
// The member takes one if necessary.
func (c *Client) TakeSnapshot(ctx context.Context, member *actor.PID) (Index, error) {
	return c.askMember(ctx, member, request.Snapshot)
}

// OpenSnapshot takes a snapshot of an up-to-date member, and returns its data. A pause of a
// minute between two reads is an error. The metadata and the data are a complete backup of the
// group, which package persist can write to a file. If the member's disk has no room for a
// snapshot, the data comes directly from its machine.
func (c *Client) OpenSnapshot(
	ctx context.Context, member *actor.PID,
) (meta node.SnapshotMeta, data io.Reader, err error) {
	if _, err := c.Ready(ctx, member); err != nil {
		return meta, nil, err
	}
	s := &snapshotStream{ctx: ctx, client: c, member: member}
	if err := s.open(); err != nil {
		return meta, nil, err
	}
	configuration, err := node.DecodeConfiguration(s.part.Configuration)
	return node.SnapshotMeta{
		Index: Index(s.part.Index), Term: Term(s.part.Term), Time: s.part.TimeUnixNano,
		Configuration: configuration, ConfigurationIndex: Index(s.part.ConfigurationIndex),
	}, s, err
}

// A snapshotStream reads a member's snapshot.
type snapshotStream struct {
	ctx    context.Context
	client *Client
	member *actor.PID
	part   *SnapshotPart
	read   int // the bytes of the part that were read
	// streamID is zero, unless the snapshot has no file.
	streamID uint64
	// took is the time that the part has taken to arrive.
	took time.Duration
}

// open has the member take a snapshot, and requests the first part.
func (s *snapshotStream) open() error {
	for {
		_, err := s.client.TakeSnapshot(s.ctx, s.member)
		if s.streamID = 0; errors.Is(err, ErrNoSpace) {
			s.streamID = rand.Uint64() | 1
		} else if err != nil {
			return err
		}
		err = s.fetch()
		if s.streamID == 0 || !errors.Is(err, ErrOverloaded) ||
			async.Sleep(s.ctx, pauseTicksMax*clientTick) != nil {
			return err
		}
	}
}

// fetch requests the next part.
func (s *snapshotStream) fetch() error {
	request := &ReadSnapshot{}
	if s.part != nil {
		request.Index, request.Offset = s.part.Index, s.part.Offset+int64(len(s.part.Data))
	}
	if s.streamID != 0 {
		request.Index, request.Tag = streamIndex, s.streamID
	}
	start := time.Now()
	reply, err := requestInline(s.ctx, s.client.system, s.member, request, s.took, s.client.closed)
	if err != nil {
		return fmt.Errorf("raft: reading a snapshot of %s: %w", s.member.Id, err)
	}
	part, ok := reply.(*SnapshotPart)
	if !ok || part.Offset != request.Offset {
		return fmt.Errorf("raft: reading a snapshot of %s: unexpected reply %T", s.member.Id, reply)
	}
	if async.IsLocal(s.client.system, s.member) {
		transfer.Recycle(s.part.GetData())
	}
	s.part, s.read, s.took = part, 0, time.Since(start)
	return nil
}

// Read implements [io.Reader].
func (s *snapshotStream) Read(p []byte) (int, error) {
	if s.read == len(s.part.Data) {
		if s.part.Offset+int64(len(s.part.Data)) >= s.part.Size {
			return 0, io.EOF
		}
		if err := s.fetch(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.part.Data[s.read:])
	s.read += n
	return n, nil
}
