package raftcluster

import (
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/admin"
	"example.com/raftactor/cluster/internal/copies"
)

// A PartitionStatus describes a partition of the durable grains, as its leader has last reported
// it. The addresses are those of the processes' raft members.
type PartitionStatus struct {
	// Leader runs the grains. It is empty if there is none.
	Leader string
	// Copies have the data. They differ from Wanted while the partition moves.
	Copies, Wanted []string
	// Failed are the ten oldest messages that fail. HasMoreFailed reports that there are others.
	Failed        []FailedMessage
	HasMoreFailed bool
}

// A FailedMessage is one of [Tell] or [Remind] at which its grain fails. It is tried again, after
// pauses that grow to a minute. Long texts are shortened.
type FailedMessage struct {
	// ID is for [Provider.DropMessage].
	ID string
	// Kind and Identity are those of the grain, and Type is the name of the protobuf message.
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

// partitionTables returns the tables of the admin page for durable grains, if there are any.
func partitionTables(all []PartitionStatus) (tables []admin.Table) {
	partitions := admin.Table{
		Title:   "Partitions of durable grains",
		Columns: []string{"Partition", "Leader", "Copies", "Moving to"},
	}
	failed := admin.Table{
		Title:   "Messages that fail",
		Columns: []string{"ID", "Kind", "Identity", "Type", "Reminder", "Cause"},
	}
	for k, p := range all {
		move := ""
		if !slices.Equal(p.Copies, p.Wanted) {
			move = strings.Join(p.Wanted, ", ")
		}
		partitions.Rows = append(partitions.Rows, admin.Row{
			Cells:     []string{fmt.Sprint(k), p.Leader, strings.Join(p.Copies, ", "), move},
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
