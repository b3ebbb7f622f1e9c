package client

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A restarted member is ready when it has applied all earlier acknowledged commands.
func TestReadyWaitsForWhatWasAcknowledged(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	behind := f.Others(leader)[0]
	f.Stop(behind)
	last := f.Apply(leader, "a", "b", "c")
	f.Spawn(behind, &actortest.Journal{})
	f.Held[actorname.MemberName("g", behind)+"/applier"] = true
	client := clientOf(f, Config{}, leader)
	defer client.Close()

	ready := make(chan error, 1)
	var index node.Index
	go func() {
		var err error
		index, err = client.Ready(context.Background(), f.PIDs[behind])
		ready <- err
	}()
	actortest.Await(t, "the call", func() bool { return !client.worker.isIdle() })
	f.Pass(30)
	select {
	case err := <-ready:
		t.Fatalf("it is ready at %d already (%v)", index, err)
	default:
	}
	delete(f.Held, actorname.MemberName("g", behind)+"/applier")
	actortest.Await(t, "readiness", func() bool { f.Pass(1); return len(ready) > 0 })
	if err := <-ready; err != nil || index < node.Index(last.Index) {
		t.Errorf("ready at %d, want at least %d (%v)", index, last.Index, err)
	}
	if n := len(f.Machines[behind].All()); n != 3 {
		t.Errorf("its machine has applied %d commands", n)
	}
}

func TestReadyWaitsForAMemberAndForALeader(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	pid := g.PIDs[1]
	g.Stop(1)
	for name, member := range map[string]*actor.PID{
		"a member that is not there": pid,
		"a member of another group": actor.NewPID(g.System.Address(),
			actorname.MemberName("other", 1)),
	} {
		// On a busy machine, the time can be over before the first attempt.
		g.WaitFor("ErrStopped for "+name, func() bool {
			_, err := Ready(actortest.Within(t, 100*time.Millisecond), g.System, member)
			if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, raftpb.ErrNotApplied) {
				t.Fatalf("%s: got %v", name, err)
			}
			return errors.Is(err, raftpb.ErrStopped)
		})
	}
	g.Stop(2)
	g.Stop(3)
	g.Spawn(1)
	if _, err := Ready(actortest.Within(t, 300*time.Millisecond), g.System, pid); !errors.Is(err,
		raftpb.ErrNotApplied) {
		t.Errorf("it is alone: got %v", err)
	}
	ready := make(chan error, 1)
	go func() {
		_, err := Ready(actortest.Within(t, actortest.HangTimeout), g.System, pid)
		ready <- err
	}()
	g.Spawn(2)
	if err := <-ready; err != nil {
		t.Error(err)
	}
}
