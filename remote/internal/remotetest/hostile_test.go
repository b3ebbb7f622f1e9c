package remotetest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
)

// A host is a system in this process, with TLS, remoting, and the only member of the group "g".
type host struct {
	*certificates
	system *actor.ActorSystem
	remote *raftremote.Remote
	pid    *actor.PID
	own    *raft.Client
	log    proctest.Log
	ctx    context.Context
}

func startHost(t *testing.T, authorize func(raftremote.Identity, raftremote.Request) error) *host {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	h := &host{certificates: newCertificates(t), system: newSystem(), ctx: ctx}
	var err error
	h.remote, err = startWithRemoting(h.system, raftremote.Config{
		Listen: proxytest.FreeAddress(t), TLS: loadTLS(h.path("system1")), Authorize: authorize,
		Logger: newTestLogger(&h.log), PeerTimeout: 4 * time.Second,
	})
	check(t, err)
	t.Cleanup(func() { check(t, h.remote.Stop(ctx)) })
	h.pid = h.spawn("g")
	h.own = raft.NewClient(h.system, h.pid)
	t.Cleanup(func() { h.own.Close() })
	return h
}

func (h *host) spawn(group string) *actor.PID {
	pid, err := raft.Spawn(h.system.Root, raft.Config{
		Group: group, ID: 1, Members: []raft.Member{{ID: 1, Address: h.remote.Address()}},
		Store: raft.NewMemoryStore(), Transport: h.remote.Transport(),
		Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	check(h.t, err)
	h.t.Cleanup(func() { _ = h.system.Root.StopFuture(pid).Wait() })
	return pid
}

// address returns a PID of a member for another system: a used PID has its process cached.
func (h *host) address(group string) *actor.PID {
	return actor.NewPID(h.pid.Address, raft.Name(group, 1))
}

func (c *certificates) config(name string) *tls.Config {
	material := loadTLS(c.path(name))
	return &tls.Config{
		Certificates: []tls.Certificate{material.Certificate}, RootCAs: material.Authorities,
		ServerName: "127.0.0.1", MinVersion: tls.VersionTLS13,
	}
}

func (h *host) dialRemoting(certificate string) remote.RemotingClient {
	conn, err := grpc.NewClient(h.pid.Address,
		grpc.WithTransportCredentials(credentials.NewTLS(h.config(certificate))))
	check(h.t, err)
	h.t.Cleanup(func() { conn.Close() })
	return remote.NewRemotingClient(conn)
}

// awaitLog returns how often the log has a message, as soon as that is at least count.
func (h *host) awaitLog(message string, count int) int {
	for strings.Count(h.log.String(), message) < count && h.ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
	return strings.Count(h.log.String(), message)
}

// addTarget adds a receiver to a batch. Newer versions of Proto.Actor only have its name there.
func addTarget[T *actor.PID | string](targets *[]T, pid *actor.PID) {
	target, isPID := any(pid).(T)
	if !isPID {
		target = any(pid.Id).(T)
	}
	*targets = append(*targets, target)
}

func batchOf(to string, from *actor.PID, m proto.Message) *remote.RemoteMessage {
	data, _ := proto.Marshal(m)
	b := &remote.MessageBatch{
		TypeNames: []string{string(proto.MessageName(m))},
		Envelopes: []*remote.MessageEnvelope{{MessageData: data}},
	}
	addTarget(&b.Targets, &actor.PID{Id: to})
	if from != nil {
		b.Senders, b.Envelopes[0].Sender = []*actor.PID{from}, 1
	}
	return &remote.RemoteMessage{MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: b}}
}

// send sends batches on one stream of remoting, and waits until the host has handled them.
func (h *host) send(certificate string, batches ...*remote.RemoteMessage) error {
	stream, err := h.dialRemoting(certificate).Receive(h.ctx)
	if err != nil {
		return err
	}
	for _, b := range batches {
		_ = stream.Send(b) // Recv returns the error
	}
	_ = stream.CloseSend()
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

func TestRemotingRejectsOtherClusters(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, nil)
	proposal := batchOf(h.pid.Id, nil, &raft.Propose{})
	check(t, h.send("client", proposal))
	if h.send("stranger", proposal) == nil {
		t.Error("a certificate of another cluster has access")
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", h.config("stranger"))
	check(t, err)
	defer listener.Close()
	h.system.Root.Send(actor.NewPID(listener.Addr().String(), "echo"), &raft.Applied{})
	conn, err := listener.Accept()
	check(t, err)
	defer conn.Close()
	if n, _ := conn.Read(make([]byte, 1)); n > 0 {
		t.Error("the system sends to another cluster")
	}
}

func TestOtherSystemsCannotFloodTheLog(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, nil)
	var batches []*remote.RemoteMessage
	for i := range 100 {
		text := strings.Repeat("a", i) + strings.Repeat("b", 150)
		config := &tls.Config{NextProtos: slices.Repeat([]string{text}, 100)}
		if _, err := tls.Dial("tcp", h.pid.Address, config); err == nil {
			t.Fatal("a stranger has connected")
		}
		batches = append(batches,
			batchOf("raft/g/1/"+strings.Repeat(text, 100), nil, &actor.Stop{}))
	}
	check(t, h.send("client", batches...))
	h.awaitLog("message dropped", 1)
	log := h.log.String()
	for _, message := range []string{"connection rejected", "message dropped"} {
		if n := strings.Count(log, message); n == 0 || n > 32 || len(log) > 64<<10 {
			t.Errorf("the log has %d bytes, and %q %d times", len(log), message, n)
		}
	}
}

func TestAuthorizeSeesEveryRequest(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, func(from raftremote.Identity, r raftremote.Request) error {
		return fmt.Errorf("no %T of %s to %s/%d", r.Message, from.System, r.Group, r.Member)
	})
	type awaited interface{ Result() (any, error) }
	expectDenied := func(way string, request proto.Message, future awaited) {
		t.Helper()
		reply, err := future.Result()
		check(t, err)
		r, _ := reply.(*raft.Rejected)
		want := fmt.Sprintf("no %T of system2 to g/1", request)
		if r.GetCode() != raft.Code_DENIED || r.Detail != want {
			t.Errorf("%s: got %T %v, want %q", way, reply, reply, want)
		}
	}
	other := newSystem()
	r, err := raftremote.Start(other, raftremote.Config{
		Listen: "127.0.0.1:0", TLS: loadTLS(h.path("system2")), PeerTimeout: 4 * time.Second,
	})
	check(t, err)
	defer r.Stop(h.ctx)
	for _, m := range []proto.Message{&raft.Propose{}, &raft.Query{}, &raft.Subscribe{}} {
		expectDenied("link", m, other.Root.RequestFuture(h.address("g"), m, patience))
		future := actor.NewFuture(h.system, patience)
		check(t, h.send("system2", batchOf(h.pid.Id, future.PID(), m)))
		expectDenied("remoting", m, future)
	}
	follower, err := raft.Spawn(other.Root, raft.Config{
		Group: "g", ID: 2, Store: raft.NewMemoryStore(), Transport: r.Transport(),
	}, func() raft.Machine { return &counter{} })
	check(t, err)
	defer func() { _ = other.Root.StopFuture(follower).Wait() }()
	check(t, h.own.AddMember(h.ctx, 2, r.Address()))
	_, err = raft.Ready(h.ctx, other, follower)
	check(t, err)
	add := &raft.ChangeMembers{Change: raft.ChangeMembers_ADD, Id: 7, Address: "127.0.0.1:1"}
	for _, m := range []proto.Message{&raft.Propose{}, add} {
		expectDenied("forwarded", m, other.Root.RequestFuture(follower, m, patience))
	}
}

func TestWatchesOfRemotingAreLimitedAndEndWithTheirStream(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, nil)
	ended, open := actor.NewFuture(h.system, patience), actor.NewFuture(h.system, patience)
	long := h.system.NewLocalPID(strings.Repeat("x", 4096))
	check(t, h.send("client", batchOf(h.pid.Id, nil, &actor.Watch{Watcher: ended.PID()}),
		batchOf(h.pid.Id, nil, &actor.Watch{Watcher: long}),
		batchOf(h.pid.Id, long, &raft.Query{}),
		batchOf(h.pid.Id, nil, &raft.Subscribe{Subscriber: long}),
		batchOf(h.pid.Id, nil, &actor.Terminated{Who: ended.PID()})))
	if n := h.awaitLog("message dropped", 4); n != 4 {
		t.Errorf("%d messages were dropped, want 4", n)
	}
	stream, err := h.dialRemoting("client").Receive(h.ctx)
	check(t, err)
	status := actor.NewFuture(h.system, patience)
	check(t, stream.Send(batchOf(h.pid.Id, nil, &actor.Watch{Watcher: open.PID()})))
	check(t, stream.Send(batchOf(h.pid.Id, status.PID(), &raft.GetStatus{})))
	check(t, status.Wait())
	check(t, h.system.Root.StopFuture(h.pid).Wait())
	check(t, open.Wait())
	h.system.Root.Send(ended.PID(), "nothing")
	if got, _ := ended.Result(); got != "nothing" {
		t.Errorf("the watcher of a stream that has ended got %v", got)
	}
}

func TestStreamsOfRemotingAreLimited(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, nil)
	client := h.dialRemoting("client")
	for range 2 {
		_, err := client.Receive(h.ctx)
		check(t, err)
	}
	ctx, cancel := context.WithTimeout(h.ctx, 100*time.Millisecond)
	defer cancel()
	if _, err := client.Receive(ctx); err == nil {
		t.Error("a connection has three streams")
	}
}
