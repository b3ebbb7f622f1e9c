package dragonboat

import (
	"context"
	"io"
	"testing"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
)

func planInMemory() contender.Plan {
	return contender.Plan{
		Kind:    workload.InMemory,
		Members: []contender.Endpoint{{Number: 1}, {Number: 2}, {Number: 3}},
		Here:    []uint64{1, 2, 3}, Groups: 1, Log: io.Discard,
	}
}

func TestAnyReplicaOfDragonboatIsMadeToLead(t *testing.T) {
	t.Parallel()
	replicas, err := Contenders()[0].Start(planInMemory())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for _, r := range replicas {
		if err := r.Lead(ctx); err != nil {
			t.Error(err)
		}
	}
	for _, r := range replicas {
		if err := r.Stop(); err != nil {
			t.Error(err)
		}
	}
}

func TestEachIdleGroupOfDragonboatHasAPlace(t *testing.T) {
	t.Parallel()
	p := planInMemory()
	p.Groups = 5
	replicas, err := Contenders()[0].Start(p)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range replicas {
		host := r.(*replica).host
		for shard := uint64(1); shard <= uint64(p.Groups); shard++ {
			if !host.HasNodeInfo(shard, r.(*replica).number) {
				t.Errorf("shard %d has no replica", shard)
			}
		}
		if err := r.Stop(); err != nil {
			t.Error(err)
		}
	}
}
