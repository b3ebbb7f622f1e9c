package transporttest_test

import (
	"context"
	"log/slog"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/transporttest"
)

func TestTheMemoryTransportPassesTheSuite(t *testing.T) {
	sampletest.SkipIfQuick(t)
	transporttest.Run(t, func(*testing.T) transporttest.Subject {
		shared := transporttest.Endpoint{Transport: raft.NewMemoryTransport()}
		return transporttest.Subject{Endpoints: [3]transporttest.Endpoint{shared, shared, shared}}
	})
}

func TestTheLinkPassesTheSuite(t *testing.T) {
	sampletest.SkipIfQuick(t)
	transporttest.Run(t, func(t *testing.T) (s transporttest.Subject) {
		for k := range s.Endpoints {
			s.Endpoints[k] = startLink(t)
		}
		return s
	})
}

func startLink(t *testing.T) transporttest.Endpoint {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	t.Cleanup(system.Shutdown)
	r, err := raftremote.Start(system,
		raftremote.Config{Listen: proxytest.FreeAddress(t), Insecure: true})
	if err != nil {
		t.Fatal(err)
	}
	stop := func() { _ = r.Stop(context.Background()) }
	t.Cleanup(stop)
	return transporttest.Endpoint{
		Transport: r.Transport(), Address: r.Address(), System: system, Kill: stop,
	}
}
