package remoting_test

import (
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestPeersReconnectAfterTheApplicationEndsTheirConnection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	var events atomic.Int64
	a.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*node.AddressUnreachable); ok {
			events.Add(1)
		}
	})
	oversized := wrapperspb.Bytes(make([]byte, 33<<20))
	to := actor.NewPID(b.system.Address(), "application")
	for name, end := range map[string]func(){
		"an oversized frame": func() { a.system.Root.Send(to, oversized) },
		"the event that Proto.Cluster publishes": func() {
			a.system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: to.Address})
		},
	} {
		events.Store(0)
		end()
		awaitCall(t, "AddressUnreachable after "+name, &events)
		b.reach(t, a)
		a.reach(t, b)
	}
}

// The link learns of the loss only from its next dial, but remoting may have delivered the request.
func TestTheFirstFailedDialAfterARelayPutsRequestsInDoubt(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1)
	s.relay()
	caller := s.hosts[len(s.hosts)-1].system
	var inDoubt, harmless atomic.Int64
	caller.EventStream.Subscribe(func(event any) {
		if lost, ok := event.(*node.AddressUnreachable); ok && lost.NothingInFlight {
			harmless.Add(1)
		} else if ok {
			inDoubt.Add(1)
		}
	})
	s.hosts[0].proxy.Close()
	waittest.Until(t, "a failed dial with nothing in flight", func() bool {
		caller.Root.Send(actor.NewPID(s.members[0].Address, s.members[0].Id), &raftpb.GetStatus{})
		return harmless.Load() > 0
	})
	if got := inDoubt.Load(); got != 1 {
		t.Errorf("got %d events that put requests in doubt, want 1", got)
	}
}
