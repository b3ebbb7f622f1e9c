package ours

import (
	"context"
	"fmt"
	"sync/atomic"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

var withMap = contender.Contender{
	Name: Name + "-json-map", Kinds: []workload.Kind{workload.InSnapshots},
	Start: contender.WithLeader(encoding[mapState, mapCommand, uint64]{
		command: func(b []byte) mapCommand { return mapCommand{Write: tally.NewJSONCommand(b)} },
		apply:   (*mapState).apply,
		tallyOf: func(s *mapState) *tally.Tally { return &s.Tally },
	}.start, func(r *openReplica[mapState, mapCommand, uint64]) contender.Replica {
		return mapReplica{r}
	}),
}

// fillKeys is the number of keys that one command adds.
const fillKeys = 10_000

type mapState struct {
	Tally   tally.Tally
	Entries raftactor.Map[string, string]
}

// A mapCommand adds keys, or else is a write that changes the value of a random key.
type mapCommand struct {
	Add   int `json:",omitempty"`
	Write tally.JSONCommand
}

func (s *mapState) apply(c mapCommand) (uint64, error) {
	for range c.Add {
		s.set(s.Entries.Len())
	}
	if c.Add == 0 {
		s.Tally.Count(c.Write.Proposer, c.Write.Place)
		s.set(int(s.Tally.Sum>>33) % s.Entries.Len())
	}
	return s.Tally.Applied, nil
}

func (s *mapState) set(key int) {
	s.Entries.Set(fmt.Sprintf("key/%08d", key), fmt.Sprintf("%-100d", s.Tally.Applied))
}

// A mapReplica is the leader in the workload snapshots.
type mapReplica struct {
	*openReplica[mapState, mapCommand, uint64]
}

func (r mapReplica) Fill(ctx context.Context, keys int) error {
	for left := keys; left > 0; left -= fillKeys {
		if _, err := r.value.Propose(ctx, mapCommand{Add: min(left, fillKeys)}); err != nil {
			return err
		}
	}
	return nil
}

func (r mapReplica) CountSnapshots() func(context.Context, *workload.Measurement) error {
	var saved atomic.Int64
	r.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*raft.SnapshotSaved); ok {
			saved.Add(1)
		}
	})
	return func(ctx context.Context, m *workload.Measurement) error {
		status, err := r.value.Status(ctx)
		m.Snapshots, m.SnapshotBytes = int(saved.Load()), float64(status.GetSnapshot().GetBytes())
		m.SnapshotSeconds = float64(status.GetSnapshot().GetDurationMs()) / 1e3
		return err
	}
}
