package inspect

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
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/download"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/value/paging"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Looking must change nothing, but a snapshot would make the wrong state of a faulty program
// outlast its rollback. So show queries the state of a value, as a client does. Only a member with
// a history is known to belong to a value. Any other state machine might misread that query, and
// takes a snapshot as for a backup.

func (c *Show) showRunning(out *print.Printer, client *dial.GroupClient) error {
	const advice = "raftctl show DIR prints the last snapshot there"
	sources, err := download.AwaitSources(client)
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
		func(_ group.BackupSource, err error) { out.Note("%v; asking the other addresses", err) })
	if errors.As(err, new(group.UnservedError)) { // a leader may not know yet that it has no quorum
		return withDirectoryAdvice(err, advice)
	}
	if err == nil {
		g, _ := client.Statuses(context.Background()) // on an error, check only the source
		read := download.Copy{Name: client.Group, Source: source.Status, Statuses: g}
		download.WarnOfDoubts(out, "the output", read)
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

func (c *Show) showSnapshot(
	out *print.Printer, client *dial.GroupClient, s group.BackupSource,
) error {
	meter := out.StartMeter("waiting for the snapshot")
	defer meter.Stop()
	return download.ReadSnapshot(context.Background(), client, s.Member, download.NewSnapshot,
		download.PlainOnly,
		func(meta node.SnapshotMeta, snapshot io.Reader) error {
			meter.Stop()
			out.Note("member %d has the group %q %s", s.Status.Id, client.Group, print.Moment(meta))
			if err := session.SkipHeader(snapshot); err != nil {
				return err
			}
			return c.print(out, snapshot, 0)
		})
}

func (c *Show) showValue(out *print.Printer, client *dial.GroupClient, s group.BackupSource) error {
	meter := out.StartMeter("waiting for the state")
	pages, err := queryState(client, s)
	if meter.Stop(); errors.Is(err, raft.ErrDenied) {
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
	out.Note("member %d has the group %q up to index %d", s.Status.Id, client.Group, header.Index)
	return c.print(out, pages, 0)
}

// queryState reads a value's state at one member, linearizably. The timeout applies to each page.
func queryState(c *dial.GroupClient, s group.BackupSource) (*paging.Reader, error) {
	if err := download.CheckRights(c, s.Member); err != nil {
		return nil, err
	}
	query := &raftpb.Query{
		Payload: []byte(paging.RequestState), TimeoutMs: c.Timeout.Milliseconds(),
	}
	reply, err := c.System.Root.RequestFuture(s.Member, query, c.Timeout+c.Patience()).Result()
	if rejected, ok := reply.(*raftpb.Rejected); ok {
		return nil, rejected.Err()
	}
	first, ok := reply.(*raftpb.Answer)
	if !ok {
		return nil, cmp.Or(err, fmt.Errorf("unexpected reply %T", reply))
	}
	origin := client.Origin{System: c.System, Member: s.Member}
	return paging.NewReader(context.Background(), first.Result, origin, c.Timeout), nil
}
