package raftctl

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/value/paging"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Looking must change nothing, but a snapshot would make the wrong state of a faulty program
// outlast its rollback. So show queries the state of a value, as a client does. Only a member with
// a history is known to belong to a value. Any other state machine might misread that query, and
// takes a snapshot as for a backup.

func (c *showCommand) showRunning(out *printer, client *groupClient) error {
	const advice = "raftctl show DIR prints the last snapshot there"
	sources, err := client.awaitBackupSources()
	if err != nil {
		return withDirectoryAdvice(err, advice)
	}
	source, err := group.TryBackup(sources,
		func(s group.BackupSource) error {
			if s.Status.HistoryFirstIndex == 0 {
				return c.showSnapshot(out, client, s)
			}
			return c.showValue(out, client, s)
		},
		func(_ group.BackupSource, err error) { out.note("%v; asking the other addresses", err) })
	if errors.As(err, new(group.UnservedError)) { // a leader may not know yet that it has no quorum
		return withDirectoryAdvice(err, advice)
	}
	if err == nil {
		g, _ := client.statuses(context.Background()) // on an error, check only the source
		warnOfDoubts(out, "the output", copied{name: client.group, source: source.Status, group: g})
	}
	return err
}

// withDirectoryAdvice adds the way to stored data to the error of a group that does not answer.
func withDirectoryAdvice(err error, advice string) error {
	if errors.Is(err, raft.ErrStopped) { // the process runs, so the name is probably wrong
		return err
	}
	return fmt.Errorf("%w\nOr read a member's directory: %s", err, advice)
}

func (c *showCommand) showSnapshot(out *printer, client *groupClient, s group.BackupSource) error {
	meter := out.startMeter("waiting for the snapshot")
	defer meter.stop()
	return client.readSnapshot(context.Background(), s.Member, newSnapshot, plainOnly,
		func(meta node.SnapshotMeta, snapshot io.Reader) error {
			meter.stop()
			out.note("member %d has the group %q %s", s.Status.Id, client.group, describeMoment(meta))
			if err := session.SkipHeader(snapshot); err != nil {
				return err
			}
			return c.print(out, snapshot, 0)
		})
}

func (c *showCommand) showValue(out *printer, client *groupClient, s group.BackupSource) error {
	meter := out.startMeter("waiting for the state")
	pages, err := client.queryState(s)
	if meter.stop(); errors.Is(err, raft.ErrDenied) {
		return err
	} else if err != nil {
		return group.UnservedError{Cause: fmt.Errorf("reading the state at %s: %w",
			s.Member.Address, err)}
	}
	defer pages.Close()
	var header paging.StateHeader
	if err := binary.Read(pages, binary.BigEndian, &header); err != nil {
		return group.UnservedError{Cause: err}
	}
	out.note("member %d has the group %q up to index %d", s.Status.Id, client.group, header.Index)
	return c.print(out, pages, 0)
}

// queryState reads a value's state at one member, linearizably. The timeout applies to each page.
func (c *groupClient) queryState(s group.BackupSource) (*paging.Reader, error) {
	if err := c.checkBackupRights(s.Member); err != nil {
		return nil, err
	}
	query := &raftpb.Query{Payload: []byte(paging.RequestState), TimeoutMs: c.Timeout.Milliseconds()}
	reply, err := c.system.Root.RequestFuture(s.Member, query, c.Timeout+c.patience()).Result()
	if rejected, ok := reply.(*raftpb.Rejected); ok {
		return nil, rejected.Err()
	}
	first, ok := reply.(*raftpb.Answer)
	if !ok {
		return nil, cmp.Or(err, fmt.Errorf("unexpected reply %T", reply))
	}
	origin := client.Origin{System: c.system, Member: s.Member}
	return paging.NewReader(context.Background(), first.Result, origin, c.Timeout), nil
}
