package roster

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/copies"
)

// The log does not say where a shard goes: each member computes that, also when it replays the log
// of an earlier release. Two releases that disagreed would run a grain twice. So the figures in
// this file, which bfb7623 has computed, never change. Another rule needs a command with a
// MinVersion, and a new field of the state needs omitzero.

func TestIdentitiesKeepTheirGoldenShards(t *testing.T) {
	var got []int
	for _, identity := range []string{"", "a", "user-1", "user-2", "Zürich/\x00"} {
		got = append(got, ShardOf(identity))
	}
	if want := "[596 412 955 472 388]"; fmt.Sprint(got) != want {
		t.Errorf("got the shards %v, want %s", got, want)
	}
}

func TestCommandsKeepTheirGoldenEffect(t *testing.T) {
	s, log, sum := new(State), goldenLog{rand.NewPCG(1, 2)}, sha256.New()
	for step := range 600 {
		c := log.next(s)
		c.Time = time.UnixMilli(int64(step / 3 * 5))
		if _, err := Apply(s, c); err != nil {
			t.Fatal(err)
		}
		if err := json.NewEncoder(sum).Encode(s); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := fmt.Sprintf("%.8x", sum.Sum(nil)), "c0e02e086f3be1fd"; got != want {
		t.Errorf("got states with the checksum %s, want %s", got, want)
	}
}

// A goldenLog is always the same series of commands, of every operation.
type goldenLog struct{ source *rand.PCG }

func (l goldenLog) draw(count int) int { return int(l.source.Uint64() % uint64(count)) }

func (l goldenLog) next(s *State) Command {
	all := []Operation{
		OpJoin, OpJoin, OpResume, OpResume, OpRelease, OpRelease, OpRelease, OpDrain, OpLeave,
		OpSuspect, OpExpire, OpForget, OpCatalog,
	}
	c := Command{Op: all[l.draw(len(all))]}
	if c.Op == OpJoin || len(s.Processes) == 0 {
		return Command{Op: OpJoin, Applicant: &Applicant{
			System: fmt.Sprint("s", l.draw(7)), Member: uint64(l.draw(20)),
			Attempt: uint64(s.Epoch) / 50, IsReturning: l.draw(2) == 0,
			Kinds: []string{"a", "b"}[l.draw(2):],
		}}
	}
	p := s.Processes[l.draw(len(s.Processes))]
	c.Lease, c.Suspicion = p.Lease, p.Suspicion
	for _, kind := range p.Applicant.Kinds {
		for i, shard := range s.Shards[kind] {
			if c.Op == OpRelease && shard.IsMoving {
				c.Released = append(c.Released, Ownership{ShardID{kind, i}, shard.Since})
			}
		}
	}
	if c.Op == OpCatalog {
		c.Change = l.change(s.Catalog, p.Applicant.System)
	}
	return c
}

func (l goldenLog) change(c *copies.Catalog, system string) *copies.Change {
	const partitions = 2
	sites := []string{system}
	switch kind := l.draw(3); {
	case c == nil:
		return &copies.Change{Plan: &copies.Plan{Founded: partitions, Founders: sites}}
	case kind == 0:
		return &copies.Change{Site: &copies.Site{Address: system, IsLeaving: l.draw(2) == 0}}
	case kind == 1:
		return &copies.Change{Report: &copies.ReportChange{
			Partition: l.draw(partitions), Partitions: partitions,
			System: system, GroupID: uint64(l.draw(2)), Voters: sites,
			HasEnded: l.draw(3) == 0, IsRival: l.draw(3) == 0,
		}}
	}
	return &copies.Change{Plan: &copies.Plan{
		Revision: c.Revision - uint64(l.draw(2)), Forgotten: sites,
		Holders: map[int][]string{l.draw(partitions): sites},
	}}
}
