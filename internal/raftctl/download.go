package raftctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/node"
)

var errSentNothing = errors.New("has sent nothing")

// newSnapshot stands in for the index of a begun snapshot, and makes the member take a new one.
const newSnapshot raft.Index = 0

// A snapshotForm selects whether a member may send a snapshot compressed.
type snapshotForm bool

const asStored, plainOnly snapshotForm = true, false

func (c *groupClient) openSnapshot(
	ctx context.Context, member *actor.PID, begun raft.Index, form snapshotForm,
) (node.SnapshotMeta, io.ReadCloser, error) {
	engine := (*client.Client)(c.Client)
	if begun == newSnapshot {
		return engine.OpenSnapshot(ctx, member, form == asStored)
	}
	return engine.DownloadSnapshot(ctx, member, begun, form == asStored)
}

// readSnapshot passes a member's snapshot to read. That may take long, so the timeout applies to
// each wait for the member.
func (c *groupClient) readSnapshot(
	parent context.Context, member *actor.PID, begun raft.Index, form snapshotForm,
	read func(node.SnapshotMeta, io.Reader) error,
) error {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	silence := time.AfterFunc(c.Timeout, func() {
		cancel(fmt.Errorf("reading a snapshot: %s %w for %v: raise --timeout, or ask another "+
			"member", member.Address, errSentNothing, c.Timeout))
	})
	meta, state, err := c.openSnapshot(ctx, member, begun, form)
	silence.Stop()
	if err != nil && parent.Err() == nil && !errors.Is(err, raft.ErrDenied) {
		return group.UnservedError{Cause: cmp.Or(context.Cause(ctx), err)}
	}
	if err == nil {
		defer state.Close()
		err = read(meta, timedReader{state, silence, c.Timeout})
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// checkBackupRights returns an error unless a member would send raftctl a backup.
func (c *groupClient) checkBackupRights(member *actor.PID) error {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	if err := (*client.Client)(c.Client).CheckBackupRights(ctx, member); err != nil {
		return fmt.Errorf("checking the rights of a backup, which this command needs: %w", err)
	}
	return nil
}

// A timedReader runs a timer during each read.
type timedReader struct {
	from    io.Reader
	timer   *time.Timer
	timeout time.Duration
}

func (r timedReader) Read(b []byte) (int, error) {
	r.timer.Reset(r.timeout)
	defer r.timer.Stop()
	return r.from.Read(b)
}
