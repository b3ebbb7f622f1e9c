package hosting

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

func TestAReleasedShardDoesNotReturn(t *testing.T) {
	s, id := &roster.State{}, roster.ShardID{Kind: "k", Index: roster.ShardOf("g")}
	join := func(system string, member uint64) roster.Epoch {
		a := &roster.Applicant{System: system, Attempt: 1, Member: member, Kinds: []string{"k"}}
		granted, _ := roster.Apply(s, roster.Command{Op: roster.OpJoin, Applicant: a})
		return granted
	}
	held := lease.New(join("first", 1), clock.Now()+time.Hour)
	act := &Activator{
		DrainTimeout: 10 * time.Second,
		state:        &roster.State{}, shards: map[roster.ShardID]*ownedShard{},
	}
	act.SetLease(held)
	owning := s.CopyAfter(&roster.State{})
	act.SetState(owning)

	act.drain(act.shards[id])
	act.shards[id].move.began -= act.DrainTimeout / 4 // the time of brief activations
	caller := routing.Timing{Waited: time.Minute, Left: time.Second}
	sender := actor.NewPID("", string(caller.AppendTo(nil)))
	request := &actor.MessageEnvelope{Sender: sender}
	request.SetHeader(routing.DestinationHeader,
		routing.Destination{Lease: held.ID, Kind: "k", Identity: "g"}.String())
	if grain, _ := act.find(request); grain != nil {
		t.Error("a sealed shard has activated a grain")
	}

	join("second", 2)
	release, _ := act.sweep()
	_, _ = roster.Apply(s, release)
	act.SetState(s.CopyAfter(&roster.State{}))
	if act.SetState(owning); act.shards[id] != nil {
		t.Error("an older state has brought the shard back")
	}
}
