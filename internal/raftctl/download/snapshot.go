package download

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
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/node"
)

// ErrSentNothing reports that a member or a group has sent no data within --timeout.
var ErrSentNothing = errors.New("has sent nothing")

// NewSnapshot stands in for the index of a begun snapshot, and makes the member take a new one.
const NewSnapshot raft.Index = 0

// A Form selects whether a member may send a snapshot compressed.
type Form bool

// AsStored allows a compressed snapshot, and PlainOnly does not.
const AsStored, PlainOnly Form = true, false

// OpenSnapshot returns a member's snapshot with the index begun, which may be [NewSnapshot]. The
// caller closes it.
func OpenSnapshot(
	ctx context.Context, c *dial.GroupClient, member *actor.PID, begun raft.Index, form Form,
) (node.SnapshotMeta, io.ReadCloser, error) {
	inner := (*client.Client)(c.Client)
	if begun == NewSnapshot {
		return inner.OpenSnapshot(ctx, member, form == AsStored)
	}
	return inner.DownloadSnapshot(ctx, member, begun, form == AsStored)
}

// ReadSnapshot passes a member's snapshot to read. That may take long, so the timeout applies to
// each wait for the member.
func ReadSnapshot(
	parent context.Context, c *dial.GroupClient, member *actor.PID, begun raft.Index, form Form,
	read func(node.SnapshotMeta, io.Reader) error,
) error {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	silence := time.AfterFunc(c.Timeout, func() {
		cancel(fmt.Errorf("reading a snapshot: %s %w for %v: raise --timeout, or ask another "+
			"member", member.Address, ErrSentNothing, c.Timeout))
	})
	meta, state, err := OpenSnapshot(ctx, c, member, begun, form)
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

// CheckRights returns an error unless a member would send raftctl a backup.
func CheckRights(c *dial.GroupClient, member *actor.PID) error {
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
