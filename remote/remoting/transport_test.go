package remoting_test

import (
	"context"
	"errors"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting"
	"example.com/raftactor/remote/remoting/internal/wire"
	"example.com/raftactor/remote/transporttest"
)

func TestRemotingPassesTheSuite(t *testing.T) {
	sampletest.SkipIfQuick(t)
	// All other tests use gRPC in processes of their own.
	hosts := startHosts(t, 3, remoting.Prepare)
	transporttest.Run(t, func(t *testing.T) (s transporttest.Subject) {
		for k, h := range hosts {
			s.Endpoints[k] = transporttest.Endpoint{
				Transport: h.startTransport(t), Address: h.system.Address(), System: h.system,
				Kill: h.kill,
			}
		}
		t.Cleanup(func() { // or the next check would get the last messages of this one
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			defer cancel()
			var stops sync.WaitGroup
			for _, e := range s.Endpoints {
				transport := e.Transport.(*remoting.Transport)
				stops.Go(func() { _ = transport.Stop(ctx) })
			}
			stops.Wait()
		})
		return s
	})
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func TestMistakesInTheWiringNameTheirRemedy(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	system := actor.NewActorSystem()
	unstarted := remote.NewRemote(system, remote.Configure("127.0.0.1", 0))
	_, err := remoting.New(system, unstarted)
	expectError(t, err, "Start first")
	system.ProcessRegistry.Address = "[::]:7001" // as after a start on all interfaces
	_, err = remoting.New(system, unstarted)
	expectError(t, err, "WithAdvertisedHost")

	s := newStub(t, startHosts(t, 1, remoting.Prepare)[0], 1)
	_, err = remoting.New(s.system, s.remote)
	expectError(t, err, "already has one")
	for _, address := range []string{"", "db1", ":7001", "db1:0", "db1:70000", "0.0.0.0:7001"} {
		expectError(t, s.transport.CheckAddress(address), "HOST:PORT")
	}
	s.link.Configure(node.NewConfiguration(node.Member{ID: 1, Address: "localhost:7001"}))
	s.awaitLog(t, "WithAdvertisedHost")
	check(t, s.transport.Stop(t.Context()))
	_, err = s.transport.Register("g", 2, s)
	expectError(t, err, "has stopped")
}

func (h *host) awaitLog(t *testing.T, want string) {
	t.Helper()
	waittest.Until(t, "a log of "+want, func() bool {
		return strings.Contains(h.log.String(), want)
	})
}

// peerGoroutines counts the goroutines of all transports.
func peerGoroutines() int {
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 2) // a Builder has no errors
	return strings.Count(stacks.String(), "remoting.(*peer).run(")
}

func TestStopSendsTheLastMessagesAndEndsItsGoroutines(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	if got := peerGoroutines(); got != 2 {
		t.Errorf("got %d goroutines before Stop, want 2", got)
	}
	a.send(b, entryOf(2<<20))
	a.link.Leave()
	check(t, a.transport.Stop(t.Context()))
	awaitCall(t, "Stopped", &b.stops)

	a.proxy.Silence(proxytest.ToServer, true)
	b.link.Leave()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := b.transport.Stop(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	if got := peerGoroutines(); got != 0 {
		t.Errorf("got %d goroutines after Stop, want none", got)
	}
}

func TestAPeerOutsideEachConfigurationIsForgotten(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	a.link.Configure(node.NewConfiguration(node.Member{ID: 2, Address: b.system.Address()}))
	waittest.Until(t, "one peer", func() bool { return peerGoroutines() == 1 })
	r := a.forward(b, 1)
	(<-b.replies)([]byte("reply"))
	waittest.Until(t, "an outcome", func() bool { return r.answers.Load()+a.losses.Load() > 0 })
	b.reach(t, a)
}

func TestAMisspelledAddressCausesNoLoop(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts := startHosts(t, 2, remoting.Prepare)
	a, b := newStub(t, hosts[0], 1), newStub(t, hosts[1], 2)
	a.link.Send(2, strings.Replace(b.system.Address(), "127.0.0.1", "localhost", 1),
		&node.PeerEnvelope{Messages: []node.Message{entryOf(1)}})
	a.awaitLog(t, "advertises exactly this address")
	b.awaitLog(t, "address="+a.system.Address()) // so the hello has arrived
	if strings.Contains(b.log.String(), "localhost") {
		t.Error("the receiver has forwarded a message to itself")
	}
}

func TestInvalidMessagesAreDroppedAndLogged(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	wrap := func(p *wire.Packet) *anypb.Any {
		wrapped, err := anypb.New(p)
		check(t, err)
		return wrapped
	}
	packetType := wrap(&wire.Packet{}).TypeUrl
	var stream uint64
	withPiece := func(piece *wire.Piece) *anypb.Any {
		stream++
		return wrap(&wire.Packet{
			Version: 1, From: a.system.Address(), Stream: stream, Pieces: []*wire.Piece{piece},
		})
	}
	to := actor.NewPID(b.system.Address(), "raft-transport")
	a.system.Root.Stop(to)
	for want, message := range map[string]proto.Message{
		"want a packet":         &actor.PoisonPill{},
		"malformed packet":      &anypb.Any{TypeUrl: packetType, Value: []byte{255}},
		"has version 2":         wrap(&wire.Packet{Version: 2}),
		"invalid address":       wrap(&wire.Packet{Version: 1}),
		"want at most 1048576":  withPiece(&wire.Piece{Data: make([]byte, 2<<20)}),
		"want at most 33554432": withPiece(&wire.Piece{Size: 1 << 31}),
		"piece ends at byte 9":  withPiece(&wire.Piece{Size: 1, Offset: 9}),
		"malformed data":        withPiece(&wire.Piece{Size: 4, Data: []byte("junk")}),
	} {
		a.system.Root.Send(to, message)
		b.awaitLog(t, want)
		a.reach(t, b)
		time.Sleep(time.Second) // between two warnings
	}
}

func TestOversizedRecordsAreReported(t *testing.T) {
	sampletest.SkipIfShort(t)
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	a.send(b, entryOf(a.transport.CommandBytesMax()))
	awaitCall(t, "the largest command", &b.entries)
	a.send(b, entryOf(33<<20))
	awaitCall(t, "TooLarge for an entry", &a.tooLarge)
	awaitCall(t, "TooLarge for a request", &a.forward(b, 33<<20).tooLarge)

	a.forward(b, 1)
	(<-b.replies)(make([]byte, 33<<20))
	awaitCall(t, "Unreachable for the lost reply", &a.losses)
	b.awaitLog(t, "exceeds the limit")
	b.reach(t, a)
}
