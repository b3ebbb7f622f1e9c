package remotetest

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
)

// startWithRemoting starts Proto.Actor's remoting and a Remote on one port, as the documentation of
// New describes.
func startWithRemoting(system *actor.ActorSystem, cfg raftremote.Config) (*raftremote.Remote, error) {
	r, err := raftremote.New(cfg)
	if err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(cfg.Listen)
	number, _ := strconv.Atoi(port)
	base := remote.NewRemote(system, remote.Configure(host, number, r.Options()...))
	if err := r.Attach(system); err != nil {
		return nil, err
	}
	base.Start()
	_, err = system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			ctx.Respond(m)
		}
	}), "echo")
	return r, err
}

// An application keeps its remote actors, on one port with its members.
func TestRemoteActorsKeepWorking(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	address := proxytest.FreeAddress(t)
	p := startMember(t, memberConfig{ID: 1, Listen: address, Advertise: address, Founders: []string{address}, Remoting: true})

	system := newSystem()
	own := proxytest.FreeAddress(t)
	host, port, _ := net.SplitHostPort(own)
	number, _ := strconv.Atoi(port)
	base := remote.NewRemote(system, remote.Configure(host, number))
	base.Start()
	defer base.Shutdown(false)
	r, err := raftremote.Start(system, raftremote.Config{Insecure: true}) // joins a running system
	check(t, err)
	defer r.Stop(t.Context())

	answer, err := system.Root.RequestFuture(actor.NewPID(address, "echo"), wrapperspb.String("hello"), patience).Result()
	check(t, err)
	if got := answer.(*wrapperspb.StringValue).Value; got != "hello" {
		t.Errorf("got %q", got)
	}
	client := raft.NewClient(system, p.pid())
	defer client.Close()
	if _, err := client.Propose(t.Context(), nil); err != nil {
		t.Error(err)
	}
	reply, err := system.Root.RequestFuture(p.pid(), &raft.Propose{}, patience).Result()
	if _, ok := reply.(*raft.Proposed); !ok {
		t.Errorf("an actor's proposal: got %v, %v", reply, err)
	}
}

// Malformed frames and attacks on internal actors have no effect on the process. An application's
// own actors can be stopped, as without this package.
func TestRemotingIsFiltered(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t) // one batch has a million messages
	if !proctest.IsAlone(t) {
		return
	}
	address := proxytest.FreeAddress(t)
	p := startMember(t, memberConfig{ID: 1, Listen: address, Advertise: address, Founders: []string{address}, Remoting: true})
	_, _, client := startClient(t, "", p.pid())
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if _, err := client.Propose(ctx, nil); err != nil {
		t.Fatal(err)
	}
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(t, err)
	defer conn.Close()
	batch := func(name, target string, data []byte) *remote.MessageBatch {
		b := &remote.MessageBatch{
			TypeNames: []string{name},
			Envelopes: []*remote.MessageEnvelope{{MessageData: data}},
		}
		addTarget(&b.Targets, actor.NewPID(address, target))
		return b
	}
	remove, err := proto.Marshal(&raft.ChangeMembers{Change: raft.ChangeMembers_REMOVE, Id: 1})
	check(t, err)
	outOfRange := func(change func(*remote.MessageEnvelope)) *remote.MessageBatch {
		b := batch("google.protobuf.StringValue", "echo", nil)
		change(b.Envelopes[0])
		return b
	}
	for name, b := range map[string]*remote.MessageBatch{
		"stop a raft actor":   batch("actor.Stop", "raft/g/1", nil),
		"poison a raft actor": batch("actor.PoisonPill", "raft/g/1", nil),
		"watch for no actor":  batch("actor.Watch", "raft/g/1", nil),
		"no actor has ended":  batch("actor.Terminated", "raft/g/1", nil),
		"stop remoting":       batch("actor.Stop", "EndpointSupervisor", nil),
		"change members":      batch("raftactor.v1.ChangeMembers", "raft/g/1", remove),
		"no request":          batch("raftactor.v1.Propose", "raft/g/1", []byte("\xff")),
		"unknown type":        batch("unknown.Type", "echo", nil),
		"type index":          outOfRange(func(e *remote.MessageEnvelope) { e.TypeId = 5 }),
		"negative index":      outOfRange(func(e *remote.MessageEnvelope) { e.TypeId = -1 }),
		"target index":        outOfRange(func(e *remote.MessageEnvelope) { e.Target = 5 }),
		"sender index":        outOfRange(func(e *remote.MessageEnvelope) { e.Sender = 5 }),
		"serializer":          outOfRange(func(e *remote.MessageEnvelope) { e.SerializerId = 99 }),
		"no target":           {TypeNames: []string{"actor.Stop"}, Envelopes: []*remote.MessageEnvelope{{}}},
		"many empty messages": {Envelopes: make([]*remote.MessageEnvelope, 1_000_000)},
	} {
		for i := range b.Envelopes {
			if b.Envelopes[i] == nil {
				b.Envelopes[i] = &remote.MessageEnvelope{}
			}
		}
		stream, err := remote.NewRemotingClient(conn).Receive(ctx)
		check(t, err)
		_ = stream.Send(&remote.RemoteMessage{MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: b}})
		_ = stream.CloseSend()
		for err == nil { // until the server has handled it
			_, err = stream.Recv()
		}
		if _, err := client.Propose(ctx, nil); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	for name, call := range map[string]func() error{
		"ListProcesses": func() error {
			_, err := remote.NewRemotingClient(conn).ListProcesses(ctx, &remote.ListProcessesRequest{})
			return err
		},
		"GetProcessDiagnostics": func() error {
			_, err := remote.NewRemotingClient(conn).GetProcessDiagnostics(ctx, &remote.GetProcessDiagnosticsRequest{})
			return err
		},
	} {
		if call() == nil {
			t.Errorf("%s is answered", name)
		}
	}
	time.Sleep(10 * time.Millisecond)
	if _, err := client.Propose(ctx, nil); err != nil {
		t.Error(err)
	}
}
