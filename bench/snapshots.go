package main

import (
	"context"
	"fmt"
	"sync/atomic"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

var openMap = contender{
	name: ownName + "-json-map", kinds: []kind{inSnapshots},
	start: encoding[mapState, mapCommand, uint64]{
		command: func(b []byte) mapCommand { return mapCommand{Write: newJSONCommand(b)} },
		apply:   (*mapState).apply,
		tallyOf: func(s *mapState) *tally { return &s.Tally },
	}.start,
}

// The states of the workload snapshots. An entry has 118 bytes in JSON.
const (
	smallKeys = 1000
	largeKeys = 1_700_000
	fillKeys  = 10_000 // that one command adds
)

// snapshotShare is the part of a run's commands after which a snapshot is due. Two then have time
// to end in the run, and no third begins. With the default, a large state would have one or none.
const snapshotShare = 0.34

type mapState struct {
	Tally   tally
	Entries raftactor.Map[string, string]
}

// A mapCommand adds keys, or else is a write that changes the value of a random key.
type mapCommand struct {
	Add   int `json:",omitempty"`
	Write jsonCommand
}

func (s *mapState) apply(c mapCommand) (uint64, error) {
	for range c.Add {
		s.set(s.Entries.Len())
	}
	if c.Add == 0 {
		s.Tally.count(c.Write.Proposer, c.Write.Place)
		s.set(int(s.Tally.Sum>>33) % s.Entries.Len())
	}
	return s.Tally.Applied, nil
}

func (s *mapState) set(key int) {
	s.Entries.Set(fmt.Sprintf("key/%08d", key), fmt.Sprintf("%-100d", s.Tally.Applied))
}

// snapshotEntries returns the number of entries between two snapshots, or 0 for the default.
func (j job) snapshotEntries() int {
	if workloadNamed(j.Cell.Workload).kind != inSnapshots {
		return 0
	}
	run := j.FirstWarmUp + j.WarmUp + j.Duration
	return max(1, int(snapshotShare*run.Seconds()*float64(j.Cell.PerSecond)))
}

// busyWithSnapshots fills the state, measures the load, and counts the leader's snapshots.
func (d *deployment) busyWithSnapshots(ctx context.Context, j job) (m measurement, err error) {
	r := d.leader.(*openReplica[mapState, mapCommand, uint64])
	for left := j.Cell.Keys; left > 0; left -= fillKeys {
		if _, err := r.value.Propose(ctx, mapCommand{Add: min(left, fillKeys)}); err != nil {
			return m, fmt.Errorf("fill the state: %w", err)
		}
	}
	// A tally is a linearizable read, so each follower has the state afterwards.
	if _, err := d.tallies(); err != nil {
		return m, err
	}
	if err := r.lead(ctx); err != nil {
		return m, err
	}
	var saved atomic.Int64
	r.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*raft.SnapshotSaved); ok {
			saved.Add(1)
		}
	})
	if m, err = d.busy(ctx, j, false); err != nil {
		return m, err
	}
	status, err := r.value.Status(ctx)
	m.Snapshots, m.SnapshotBytes = int(saved.Load()), float64(status.GetSnapshot().GetBytes())
	m.SnapshotSeconds = float64(status.GetSnapshot().GetDurationMs()) / 1e3
	return m, err
}
