package raftcluster

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

func TestAReleasedShardDoesNotReturn(t *testing.T) {
	s, id := &state{}, shardID{"k", shardOf("g")}
	held := newLease(s.do(joining(1, "k")), now()+time.Hour)
	h := &host{
		state: &state{}, shards: map[shardID]*ownedShard{}, options: Options{}.withDefaults(),
	}
	h.setLease(held)
	owning := s.clone()
	h.setState(owning)

	h.drain(h.shards[id])
	h.shards[id].move.began -= defaultDrainTimeout / 4 // the time of brief activations
	sender := actor.NewPID("", string(timing{time.Minute, time.Second}.appendTo(nil)))
	request := &actor.MessageEnvelope{Sender: sender}
	request.SetHeader(destinationHeader, destination{held.id, "k", "g"}.String())
	if grain, _ := h.find(request); grain != nil {
		t.Error("a sealed shard has activated a grain")
	}

	s.do(joining(2, "k"))
	release, _ := h.sweep()
	s.do(release)
	h.setState(s.clone())
	if h.setState(owning); h.shards[id] != nil {
		t.Error("an older state has brought the shard back")
	}
}
