package main

import (
	"context"
	"fmt"
)

// rowBytes is the size of an entry of a value's map, and of a grain's state.
const rowBytes = 6000

// A dataset describes the data of a cluster. All other settings are the defaults.
type dataset struct {
	Groups, GroupMiB int
	// AreGrains makes the groups the partitions of durable grains. Otherwise each is a value.
	AreGrains bool
	// SegmentMiB is the size of the log's segments, if the scenario depends on it.
	SegmentMiB int
}

func (d dataset) rows() int { return d.Groups * d.GroupMiB << 20 / rowBytes }

// shrink returns a dataset of the same kind, with little data.
func (d dataset) shrink() dataset {
	d.Groups, d.GroupMiB, d.SegmentMiB = min(d.Groups, 4), 1, min(d.SegmentMiB, 4)
	return d
}

func (d dataset) String() string {
	switch {
	case d.AreGrains:
		return fmt.Sprintf("%d durable grains in %d partitions of %d MiB",
			d.rows(), d.Groups, d.GroupMiB)
	case d.Groups == 1:
		return fmt.Sprintf("one value of %d MiB", d.GroupMiB)
	}
	return fmt.Sprintf("%d values of %d MiB", d.Groups, d.GroupMiB)
}

// A client writes the rows of a dataset, from a process without a member. It is safe for concurrent
// use.
type client interface {
	write(ctx context.Context, row int, text string) error
	close(context.Context) error
}
