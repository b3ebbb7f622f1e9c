//go:build !race

package remotetest

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
)

// subscribePlainly subscribes an actor in a system with nothing but remoting to a member with
// commands of these sizes. The member reaches it through the proxy.
func subscribePlainly(t *testing.T, subscribers int, sizes ...int) (*proxytest.Proxy, chan any) {
	o := raftactor.Options{Limits: raft.Limits{CommandBytesMax: 8 << 20}}
	v, err := raftactor.Open(startRemoting(t, newSystem()), "g", alone(o),
		func(*int, string) (int, error) { return 0, nil })
	check(t, err)
	t.Cleanup(func() { v.Close(context.Background()) })
	for _, size := range sizes {
		_, err := v.Propose(t.Context(), strings.Repeat("x", size))
		check(t, err)
	}
	system, address := newSystem(), proxytest.FreeAddress(t)
	proxy, err := proxytest.New(address)
	check(t, err)
	t.Cleanup(proxy.Close)
	own := netip.MustParseAddrPort(address)
	base := remote.NewRemote(system, remote.Configure(own.Addr().String(), int(own.Port()),
		remote.WithAdvertisedHost(proxy.Addr())))
	base.Start()
	t.Cleanup(func() { base.Shutdown(false) })
	got := make(chan any, subscribers*(len(sizes)+1))
	for range subscribers {
		system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Request(actor.NewPID(v.PID().Address, v.PID().Id), &raft.Subscribe{FromIndex: 1})
			case *raft.Applied:
				got <- "applied"
			case *raft.SubscriptionEnded:
				got <- m.Reason
			}
		}))
	}
	return proxy, got
}

func expectPlainly(t *testing.T, got chan any, want any) {
	t.Helper()
	select {
	case m := <-got:
		if m != want {
			t.Fatalf("got %v, want %v", m, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("got nothing, want %v", want)
	}
}

func TestPlainSubscribersShareAConnectionUntilItEnds(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	const subscribers, commands = 4, 30
	proxy, got := subscribePlainly(t, subscribers, slices.Repeat([]int{200_000}, commands)...)
	for range subscribers * commands {
		expectPlainly(t, got, "applied")
	}
	proxy.Cut()
	for range subscribers {
		expectPlainly(t, got, raft.SubscriptionEnded_DISCONNECTED)
	}
}

func TestAPlainSubscriberLearnsOfTooLargeACommand(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	_, got := subscribePlainly(t, 1, 5<<20)
	expectPlainly(t, got, raft.SubscriptionEnded_TOO_LARGE)
}

// On a shared port, the new Subscribe waits for the same connection as the old end.
func TestARestartedPlainSubscriberDoesNotGetTheEndOfItsPredecessor(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	home, port := newSystem(), netip.MustParseAddrPort(proxytest.FreeAddress(t))
	conns, err := raftremote.New(raftremote.Config{Listen: port.String(), Insecure: true})
	check(t, err)
	config := remote.Configure(port.Addr().String(), int(port.Port()), conns.Options()...)
	shared := remote.NewRemote(home, config)
	check(t, conns.Attach(home))
	shared.Start()
	defer shared.Shutdown(false)
	v, err := raftactor.Open(home, "g", alone(raftactor.Options{Remote: conns}),
		func(*int, string) (int, error) { return 0, nil })
	check(t, err)
	defer v.Close(context.Background())
	own := netip.MustParseAddrPort(proxytest.FreeAddress(t))
	for range 2 {
		system, got := newSystem(), make(chan any, 4)
		base := remote.NewRemote(system, remote.Configure(own.Addr().String(), int(own.Port())))
		base.Start()
		_, err := system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Request(actor.NewPID(v.PID().Address, v.PID().Id), &raft.Subscribe{})
			case *raft.SubscriptionStarted:
				got <- "started"
			case *raft.SubscriptionEnded:
				got <- m.Reason
			}
		}), "subscriber")
		check(t, err)
		expectPlainly(t, got, "started")
		time.Sleep(1500 * time.Millisecond)
		if len(got) > 0 {
			t.Fatalf("got %v after the start, want nothing", <-got)
		}
		base.Shutdown(false)
		time.Sleep(500 * time.Millisecond)
	}
}
