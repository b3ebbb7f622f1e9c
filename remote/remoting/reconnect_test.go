package remoting_test

import (
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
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
