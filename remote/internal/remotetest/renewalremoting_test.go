//go:build !race

package remotetest

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
)

// expectBacklogOverRemoting subscribes an actor and a router in a system with nothing but remoting.
func expectBacklogOverRemoting(t *testing.T, member *actor.PID) {
	s := renewalScene{system: startRemoting(t, newSystem()), member: member}
	var single, pool tally
	s.subscribe(actor.PropsFromFunc(single.Receive), &raft.Subscribe{FromIndex: 1})
	s.subscribeRouter(&pool, 1)
	for ctx := patient(t); single.Load()+pool.Load() < 2*backlog; time.Sleep(time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("got %d and %d commands, want %d", single.Load(), pool.Load(), backlog)
		}
	}
}

func TestASubscriberWithoutCreditGetsAllCommandsAtEachPort(t *testing.T) {
	sampletest.SkipIfQuick(t)
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		fillBacklog(t, openSum(t, s, "g", raftactor.Options{Remote: r}))
		expectBacklogOverRemoting(t, memberAt(r))
	})
}

func TestASubscriberWithoutCreditGetsAllCommandsBesideTLS(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, open := range besideRemoting {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			certificate, _ := twoCertificates(t)
			s, o := newSystem(), secureOptions(t, certificate)
			o.InsecureRemoting = true
			fillBacklog(t, open(t, s, o))
			expectBacklogOverRemoting(t, actor.NewPID(s.Address(), "raft/g/1"))
		})
	}
}

func TestASubscriberWithoutCreditGetsAllCommandsWithRemotingAlone(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startRemoting(t, newSystem())
	fillBacklog(t, openSum(t, s, "g", raftactor.Options{}))
	expectBacklogOverRemoting(t, actor.NewPID(s.Address(), "raft/g/1"))
}
