package contender

import (
	"context"
	"errors"

	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// A Replica is one member of the first group, with its tally.
type Replica interface {
	load.Target
	// Lead returns when this replica leads its group, and has made it so if
	// it had to: by a transfer or by campaigning.
	Lead(ctx context.Context) error
	// Tally is what this replica's state machine has counted so far. It may
	// be called at any time.
	Tally() tally.Tally
	// Stop ends the replica and frees what it holds, files excepted.
	Stop() error
}

// A Writer is a replica, or a client, in the workload failover.
type Writer interface {
	// Write proposes a command, and returns its term. If this replica does not lead, it has the
	// leader commit the command, or returns an error at once, as the library does. An error says
	// that the command may not have been committed.
	Write(ctx context.Context, command []byte) (term uint64, err error)
}

// A Snapshotter is the leader in the workload snapshots.
type Snapshotter interface {
	// Fill adds keys to the state.
	Fill(ctx context.Context, keys int) error
	// CountSnapshots begins to count the leader's snapshots. record adds their number, and the size
	// and the time of the last one, to a measurement.
	CountSnapshots() (record func(context.Context, *workload.Measurement) error)
}

// ErrFollows is the error of a replica that would have to lead.
var ErrFollows = errors.New("this replica only follows")

// A Host has one member of each group in the workload groups. A group counts its commands. All
// methods are safe for concurrent use, and the host ends with its process.
type Host interface {
	// Write proposes a command to a group, from 0. It may return an error if there is no leader.
	Write(ctx context.Context, group int) error
	// Count is a linearizable read.
	Count(ctx context.Context, group int) (uint64, error)
	// Leads reports whether the member here leads, and returns its term.
	Leads(ctx context.Context, group int) (leads bool, term uint64, err error)
}
