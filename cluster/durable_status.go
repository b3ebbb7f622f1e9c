package raftcluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/raftactor/admin"
	"example.com/raftactor/cluster/internal/copies"
)

// A PartitionStatus describes a partition of the durable grains, as its leader has last reported
// it. The addresses belong to the processes' raft members.
type PartitionStatus struct {
	// Leader runs the grains. It is empty if there is none.
	Leader string
	// Copies are the processes that hold a replica. They differ from Wanted while the partition
	// moves.
	Copies, Wanted []string
	// Failed lists the ten oldest failing messages. HasMoreFailed is true if there are more.
	Failed        []FailedMessage
	HasMoreFailed bool

	// The other fields are zero if the leader has not answered.

	// Grains counts the grains that have a state. Bytes is the size of one replica.
	Grains, Bytes int64
	// Waiting counts the messages of [Tell] and the due reminders that have not had their turn.
	// WaitingAge is the age of the oldest. [Status] reports a problem if 16 MiB of messages wait,
	// or if one has waited for a minute.
	Waiting    int64
	WaitingAge time.Duration
	// Turns counts the turns under the current leader. It includes DiscardedTurns.
	Turns, DiscardedTurns int64
}

// A FailedMessage is a message of [Tell] or a reminder whose turn was discarded. It is retried with
// a backoff that grows from a second to a minute. If its grain cannot start, only the first waiting
// message is listed. Long texts are shortened.
//
// A message that crashes its process is listed only after it has run alone in a crash. The
// partition finds it by running the suspects one at a time, which takes about four crashes, or five
// if many messages are waiting. Its backoff then grows from one minute to 16. Other messages wait
// while a suspect runs, but calls do not. A call that crashes its process is retried only until its
// timeout.
type FailedMessage struct {
	// ID is for [Provider.DropMessage] and [Provider.SkipTick].
	ID string
	// Kind and Identity identify the grain, and Type is the name of the protobuf message.
	Kind, Identity, Type string
	// Reminder is the name of a reminder, and otherwise empty.
	Reminder string
	Cause    string
}

func partitionsIn(v copies.View) (all []PartitionStatus) {
	for _, p := range v.Partitions {
		s := PartitionStatus{
			Copies: slices.Clone(p.Voters), Wanted: slices.Clone(p.Holders),
			HasMoreFailed: p.Host.HasMoreFailures,
		}
		for _, site := range v.Sites {
			if v.IsLed(p) && site.System == p.System {
				s.Leader = site.Address
			}
		}
		for _, f := range p.Host.Failures {
			s.Failed = append(s.Failed, FailedMessage(f))
		}
		all = append(all, s)
	}
	return all
}

// usageTimeout limits the wait for a partition's leader, which may have failed without being
// noticed yet.
const usageTimeout = 500 * time.Millisecond

// addUsage asks the partitions' leaders for their usage figures. The figures change too often to be
// stored in the cluster's state.
func (p *Provider) addUsage(ctx context.Context, all []PartitionStatus) {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for k := range all {
		s := &all[k]
		if s.Leader == "" || p.running.Err() != nil {
			continue
		}
		asking.Go(func() {
			if u, err := p.durable.Usage(ctx, k); err == nil {
				s.Grains, s.Bytes = u.Grains, u.Bytes
				s.Turns, s.DiscardedTurns = u.Turns, u.DiscardedTurns
				s.Waiting, s.WaitingAge = u.Waiting, time.Duration(u.WaitingAge)
			}
		})
	}
	asking.Wait()
}

// partitionTables returns the tables of the admin page for durable grains, if there are any.
func partitionTables(all []PartitionStatus) (tables []admin.Table) {
	partitions := admin.Table{
		Title: "Partitions of durable grains",
		Columns: []string{
			"Partition", "Leader", "Copies", "Moving to", "Grains", "Bytes", "Waiting", "Oldest",
			"Turns", "Discarded",
		},
	}
	failed := admin.Table{
		Title:     "Messages that fail",
		Columns:   []string{"ID", "Kind", "Identity", "Type", "Reminder", "Cause"},
		IsPrivate: true,
	}
	for k, p := range all {
		move := ""
		if !slices.Equal(p.Copies, p.Wanted) {
			move = strings.Join(p.Wanted, ", ")
		}
		partitions.Rows = append(partitions.Rows, admin.Row{
			Cells: []string{
				fmt.Sprint(k), p.Leader, strings.Join(p.Copies, ", "), move,
				fmt.Sprint(p.Grains), fmt.Sprint(p.Bytes),
				fmt.Sprint(p.Waiting), p.WaitingAge.Round(time.Millisecond).String(),
				fmt.Sprint(p.Turns), fmt.Sprint(p.DiscardedTurns),
			},
			IsProblem: p.Leader == "",
		})
		for _, m := range p.Failed {
			failed.Rows = append(failed.Rows, admin.Row{
				Cells:     []string{m.ID, m.Kind, m.Identity, m.Type, m.Reminder, m.Cause},
				IsProblem: true,
			})
		}
	}
	return slices.DeleteFunc([]admin.Table{partitions, failed}, func(t admin.Table) bool {
		return len(t.Rows) == 0
	})
}
