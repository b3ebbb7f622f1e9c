package remoting_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// Proto.Actor reads its address resolvers without a lock. In these tests, the race detector reports
// a start that changes them.

// startRemoting starts the remoting of a system, which advertises its address after a prefix.
func startRemoting(
	t *testing.T, system *actor.ActorSystem, prefix string, options ...remote.ConfigOption,
) *host {
	h, address := &host{system: system}, proxytest.FreeAddress(t)
	options = append([]remote.ConfigOption{remote.WithAdvertisedHost(prefix + address)}, options...)
	h.remote = remote.NewRemote(system, configAt(address, options...))
	h.remote.Start()
	t.Cleanup(func() { h.remote.Shutdown(false) })
	return h
}

// whileBusy runs start while a goroutine resolves a remote PID, as remoting does for each reply.
// The goroutine uses no lock or channel, which would hide a race.
func (h *host) whileBusy(start func()) {
	var busy sync.WaitGroup
	busy.Go(func() {
		for range 10 {
			h.system.ProcessRegistry.Get(actor.NewPID("peer.invalid:1", "sender"))
			time.Sleep(time.Millisecond)
		}
	})
	start()
	busy.Wait()
}

func TestATransportStartsBesideBusyRemoting(t *testing.T) {
	for name, prefix := range map[string]string{"a plain address": "", "a space": " "} {
		t.Run(name, func(t *testing.T) {
			if proctest.IsAlone(t) {
				h := startRemoting(t, actor.NewActorSystem(), prefix, remoting.Prepare)
				h.whileBusy(func() { h.startTransport(t) })
			}
		})
	}
}

func TestAValueOpensBesideBusyRemotingIfItsLinkHasStartedFirst(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	system := actor.NewActorSystem()
	conns, err := raftremote.Start(system,
		raftremote.Config{Listen: proxytest.FreeAddress(t), Insecure: true})
	check(t, err)
	defer conns.Stop(context.Background())
	startRemoting(t, system, "", remoting.Prepare).whileBusy(func() {
		add := func(sum *int, n int) (int, error) { return *sum + n, nil }
		o := raftactor.Options{Remote: conns, Founders: "1=" + conns.Address(), InMemory: true}
		v, err := raftactor.Open(system, "sum", o, add)
		check(t, err)
		_, err = v.Propose(patient(t), 1)
		check(t, err)
		check(t, v.Close(patient(t)))
	})
}
