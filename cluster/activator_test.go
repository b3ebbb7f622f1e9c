package raftcluster

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
)

func TestAReleasedShardDoesNotReturn(t *testing.T) {
	s, id := &state{}, shardID{"k", shardOf("g")}
	join := func(system string, member uint64) epoch {
		a := &applicant{System: system, Attempt: 1, Member: member, Kinds: []string{"k"}}
		granted, _ := apply(s, command{Op: opJoin, Applicant: a})
		return granted
	}
	held := newLease(join("first", 1), clock.Now()+time.Hour)
	act := &activator{
		activatorConfig: activatorConfig{drainTimeout: 10 * time.Second},
		state:           &state{}, shards: map[shardID]*ownedShard{},
	}
	act.setLease(held)
	owning := s.copyAfter(&state{})
	act.setState(owning)

	act.drain(act.shards[id])
	act.shards[id].move.began -= act.drainTimeout / 4 // the time of brief activations
	caller := timing{time.Minute, time.Second}
	sender := actor.NewPID("", string(caller.appendTo(nil)))
	request := &actor.MessageEnvelope{Sender: sender}
	request.SetHeader(destinationHeader, destination{held.id, "k", "g"}.String())
	if grain, _ := act.find(request); grain != nil {
		t.Error("a sealed shard has activated a grain")
	}

	join("second", 2)
	release, _ := act.sweep()
	_, _ = apply(s, release)
	act.setState(s.copyAfter(&state{}))
	if act.setState(owning); act.shards[id] != nil {
		t.Error("an older state has brought the shard back")
	}
}
