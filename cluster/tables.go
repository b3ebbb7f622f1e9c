package raftcluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"example.com/raftactor/admin"
)

// Tables returns the [Status] as tables for the admin page. Pass the method as
// [admin.Options.Tables]. The problems, the notes and the messages that fail can name grains and
// quote their errors, so their rows need [admin.ReadDetails].
func (p *Provider) Tables(ctx context.Context) []admin.Table {
	status := p.Status(ctx)
	processes := admin.Table{
		Title:   "Processes",
		Columns: []string{"Address", "Member", "Kinds", "Lease", "Remaining", "Token", "Shards"},
	}
	for _, s := range status.Processes {
		remaining := ""
		if s.Remaining > 0 {
			remaining = s.Remaining.Round(100 * time.Millisecond).String()
		}
		processes.Rows = append(processes.Rows, admin.Row{
			Cells: []string{
				s.Address, fmt.Sprint(s.Member), strings.Join(s.Kinds, ", "), string(s.Lease),
				remaining, fmt.Sprint(s.Token), fmt.Sprint(s.Shards),
			},
			IsProblem: s.Lease == LeaseSuspected || s.Lease == LeaseExpired,
		})
	}
	shards := admin.Table{Title: "Shards", Columns: []string{"Kind", "Shards", "Moving", "Unowned"}}
	for _, k := range status.Kinds {
		shards.Rows = append(shards.Rows, admin.Row{
			Cells: []string{
				k.Name, fmt.Sprint(k.Shards), fmt.Sprint(k.Moving), fmt.Sprint(k.Unowned),
			},
			IsProblem: k.Unowned > 0,
		})
	}
	tables := append([]admin.Table{processes, shards}, partitionTables(status.Partitions)...)
	if p.options.StatesOnDisk {
		tables = append(tables, admin.Table{
			Title:   "Replicas in this process",
			Columns: []string{"Bytes in memory", "Bytes in files"},
			Rows: []admin.Row{
				{Cells: []string{fmt.Sprint(status.StoredBytes), fmt.Sprint(status.ScratchBytes)}},
			},
		})
	}
	if len(status.Notes) > 0 {
		notes := admin.Table{
			Title: "Notes on the cluster", Columns: []string{"Note"}, IsPrivate: true,
		}
		for _, note := range status.Notes {
			notes.Rows = append(notes.Rows, admin.Row{Cells: []string{note}})
		}
		tables = append([]admin.Table{notes}, tables...)
	}
	if len(status.Problems) == 0 {
		return tables
	}
	problems := admin.Table{
		Title: "Problems of the cluster", Columns: []string{"Problem"}, IsPrivate: true,
	}
	for _, problem := range status.Problems {
		problems.Rows = append(problems.Rows, admin.Row{Cells: []string{problem}, IsProblem: true})
	}
	return append([]admin.Table{problems}, tables...)
}
