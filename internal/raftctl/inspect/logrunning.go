package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/download"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/node"
)

// runningCommands is the [commandSource] for a running group. It prefers the members' histories,
// which have the results, and fills their holes from the members' logs.
type runningCommands struct {
	client *dial.GroupClient
	// group is the last survey that has succeeded. id is the group's ID in the first one.
	group *verdict.Group
	id    uint64
}

func newRunningCommands(c *dial.GroupClient) (*runningCommands, error) {
	r := &runningCommands{client: c}
	if err := r.refresh(); err != nil {
		return nil, withDirectoryAdvice(err, "raftctl log DIR prints the commands there")
	}
	best := r.group.Best
	r.id = best.GroupId
	return r, download.CheckRights(c, c.Member(c.Routes.To(best.Address), best.Id))
}

func (r *runningCommands) refresh() error {
	g, err := r.client.Statuses(context.Background())
	if err == nil {
		r.group = g
	}
	return err
}

// warn explains why the commands or their results may not be those that callers have seen.
func (r *runningCommands) warn(out *print.Printer) {
	for _, m := range r.group.Best.Members {
		if r.group.Answers[m.Id] == nil {
			out.Note("member %d does not answer, and may have commands that the others lack", m.Id)
		}
	}
	if r.group.Leader == nil {
		out.Note("no leader answers, so the newest commands may be missing")
	}
	read := download.Copy{Name: r.client.Group, Source: r.group.Best, Statuses: r.group}
	download.WarnOfDoubts(out, "the output", read)
}

// newest returns the highest index that a member knows to be committed.
func (r *runningCommands) newest() (newest node.Index) {
	for _, s := range r.group.Answers {
		newest = max(newest, node.Index(s.CommitIndex))
	}
	return newest
}

func (r *runningCommands) hasHistory() bool {
	for _, s := range r.group.Answers {
		if s.HistoryFirstIndex != 0 {
			return true
		}
	}
	return false
}

func (r *runningCommands) read(first, last node.Index, visit func(loggedCommand) error) error {
	for first <= last {
		err := r.readRange(client.Range{First: first, Last: last, WithResults: true}, visit)
		hole, ok := errors.AsType[*goneError](err)
		if !ok {
			return err
		}
		rest := client.Range{First: hole.first, Last: last}
		if r.hasHistory() { // otherwise each new command would be a hole of its own
			rest.Last = min(last, hole.next-1)
		}
		err = r.readRange(rest, visit)
		if gone, ok := errors.AsType[*goneError](err); ok && hole.next > gone.first {
			gone.next = min(gone.next, hole.next)
		}
		if err != nil || rest.Last == last {
			return err
		}
		first = rest.Last + 1
	}
	return nil
}

// readRange reads from one kind of source. The timeout applies to each wait for a command.
func (r *runningCommands) readRange(indices client.Range, visit func(loggedCommand) error) error {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	silence := time.AfterFunc(r.client.Timeout, func() {
		cancel(fmt.Errorf("the group %w for %v: see raftctl status, or raise --timeout",
			download.ErrSentNothing, r.client.Timeout))
	})
	defer silence.Stop()
	indices.Group = r.id
	var failure error
	err := (*client.Client)(r.client.Client).ReadRange(ctx, indices, func(a hooks.Applied) bool {
		silence.Stop()
		defer silence.Reset(r.client.Timeout)
		c := loggedCommand{
			index: a.Command.Index, time: a.Command.Time.UnixNano(), version: a.Command.Version,
			command: a.Command.Data,
		}
		if indices.WithResults {
			c.result = a.Result
		}
		failure = visit(c)
		return failure == nil
	})
	switch compacted, isCompacted := errors.AsType[*raft.CompactedError](err); {
	case err == nil:
		return failure
	case isCompacted:
		return &goneError{compacted.Requested, compacted.FirstAvailable}
	case errors.Is(err, raft.ErrCompacted):
		return errors.New("the group was restored or recovered: run raftctl log again")
	}
	return cmp.Or(context.Cause(ctx), err)
}
