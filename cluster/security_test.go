//go:build !race

package raftcluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/topics"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// A secureCluster has the options of a founder and of a client, with TLS.
type secureCluster struct{ founder, client Options }

func newSecureCluster(t *testing.T) secureCluster {
	dir := t.TempDir()
	authority, err := certs.NewAuthority()
	err = errors.Join(err, authority.WriteFiles(dir, "db1", "raft://c/db1", "127.0.0.1"),
		authority.WriteFiles(dir, "web", "raft://c", "127.0.0.1"),
		authority.WriteFiles(dir, "hostless", "raft://c"))
	if err != nil {
		t.Fatal(err)
	}
	founder := founders(t, 1, 0)[0]
	founder.Raft.Insecure, founder.Raft.TLS = false, filepath.Join(dir, "db1")
	return secureCluster{founder, Options{Raft: raftactor.Options{
		Founders: founder.Raft.Founders, Address: freeAddress(t), TLS: filepath.Join(dir, "web"),
	}}}
}

func withRemoting(config *remote.Config) cluster.ConfigOption {
	return func(c *cluster.Config) { c.RemoteConfig = config }
}

// tlsRemoting returns a configuration with the certificate of a process.
func tlsRemoting(t *testing.T, o Options, clients tls.ClientAuthType) *remote.Config {
	name := o.Raft.TLS
	files, err := raftremote.LoadTLS(name+".crt", name+".key", filepath.Dir(name)+"/ca.crt")
	if err != nil {
		t.Fatal(err)
	}
	secured := credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{files.Certificate}, RootCAs: files.Authorities,
		ClientCAs: files.Authorities, ClientAuth: clients,
	})
	return remote.Configure("127.0.0.1", 0, remote.WithServerOptions(grpc.Creds(secured)),
		remote.WithDialOptions(grpc.WithTransportCredentials(secured)))
}

// couponMessage returns a message whose type no program has registered.
func couponMessage() proto.Message {
	file, _ := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("shop.proto"), Package: new("shop"), Syntax: new("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{{Name: new("Coupon")}},
	}, nil)
	return dynamicpb.NewMessage(file.Messages().Get(0))
}

// doorKind echoes a text, and answers "coupon" with a couponMessage.
func doorKind() cluster.ConfigOption {
	return cluster.WithKinds(cluster.NewKind("door", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok && m.Value == "coupon" {
			ctx.Respond(couponMessage())
		} else if ok {
			ctx.Respond(m)
		}
	})))
}

func (n *node) knockAtDoor(message proto.Message) error {
	_, err := n.Request("front", "door", message)
	return err
}

func plainStranger(t *testing.T) *actor.ActorSystem {
	system := actor.NewActorSystem(withoutLogs())
	r := remote.NewRemote(system, remote.Configure("127.0.0.1", 0))
	r.Start()
	t.Cleanup(func() { r.Shutdown(false) })
	return system
}

func TestAClusterWithTLSServesOnlyTheHoldersOfCertificates(t *testing.T) {
	t.Parallel()
	for name, remoting := range map[string]func(Options) *remote.Config{
		"a shared port": func(Options) *remote.Config { return nil },
		"mutual TLS": func(o Options) *remote.Config {
			return tlsRemoting(t, o, tls.RequireAndVerifyClientCert)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSecureCluster(t)
			member := configure(t, c.founder, doorKind(), withRemoting(remoting(c.founder)))
			member.StartMember()
			client := configure(t, c.client, withRemoting(remoting(c.client)))
			client.StartClient()
			if err := client.knockAtDoor(wrapperspb.String("open")); err != nil {
				t.Fatal(err)
			}
			door := member.Get("front", "door")
			reply, err := plainStranger(t).Root.RequestFuture(actor.NewPID(door.Address, door.Id),
				wrapperspb.String("open"), time.Second).Result()
			if err == nil {
				t.Errorf("a stranger has got %v", reply)
			}
		})
	}
}

func TestInsecureRemotingLetsAStrangerCallGrainsButNotAdminister(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	o := newSecureCluster(t).founder
	o.Raft.InsecureRemoting = true
	member := configure(t, o, doorKind())
	member.StartMember()
	door, stranger := member.Get("front", "door"), plainStranger(t).Root
	if err := stranger.RequestFuture(actor.NewPID(door.Address, door.Id), wrapperspb.String("open"),
		patience).Wait(); err != nil {
		t.Fatal(err)
	}
	group := actor.NewPID(door.Address, raft.Name("test", 1))
	for _, request := range []proto.Message{
		&raft.Propose{Command: []byte("{}")}, &raft.TakeSnapshot{}, &raft.ReadSnapshot{},
	} {
		reply, err := stranger.RequestFuture(group, request, patience).Result()
		if rejected, _ := reply.(*raft.Rejected); rejected.GetCode() != raft.Code_DENIED {
			t.Errorf("%T: got %v and %v, want DENIED", request, reply, err)
		}
	}
}

func TestAnUnsafeRemotingIsRefusedWithItsRemedy(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, test := range map[string]struct {
		start func(*testing.T, secureCluster)
		want  string
	}{
		"a member in plain text": {func(t *testing.T, c secureCluster) {
			configure(t, c.founder).StartMember()
		}, "InsecureRemoting"},
		"a client in plain text": {func(t *testing.T, c secureCluster) {
			configure(t, c.client).StartClient()
		}, "InsecureRemoting"},
		"TLS without certificates of clients": {func(t *testing.T, c secureCluster) {
			config := tlsRemoting(t, c.founder, tls.VerifyClientCertIfGiven)
			configure(t, c.founder, withRemoting(config)).StartMember()
		}, "mutual TLS"},
		"a client without an address": {func(t *testing.T, c secureCluster) {
			c.client.Raft.Address = ""
			configure(t, c.client, withRemoting(nil)).StartClient()
		}, "RAFTACTOR_ADDRESS"},
		"a client's certificate without its host": {func(t *testing.T, c secureCluster) {
			c.client.Raft.TLS = filepath.Join(filepath.Dir(c.client.Raft.TLS), "hostless")
			configure(t, c.client, withRemoting(nil)).StartClient()
		}, "a certificate for the host"},
		"a value that has taken the port": {func(t *testing.T, c secureCluster) {
			system := quietSystem(t, "")
			v, err := raftactor.Open(system, "sum", c.founder.Raft,
				func(sum *int, n int) (int, error) { return *sum + n, nil })
			if err != nil {
				t.Fatal(err)
			}
			defer v.Close(t.Context())
			configureIn(t, system, c.founder, withRemoting(nil)).StartMember()
		}, "before raftactor.Open"},
		"a configuration that is replaced too late": {func(t *testing.T, c secureCluster) {
			n := configure(t, founders(t, 1, 0)[0])
			n.Config.RemoteConfig = remote.Configure("127.0.0.1", 0)
			n.StartMember()
		}, "before cluster.New"},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, test.want) {
					t.Errorf("got %s, want a panic with %q", got, test.want)
				}
			}()
			test.start(t, newSecureCluster(t))
		})
	}
}

func TestAMessageOfANewerProgramFailsOnlyItsCall(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newSecureCluster(t)
	member := configure(t, c.founder, doorKind(), withRemoting(nil))
	member.StartMember()
	client := configure(t, c.client, withRemoting(nil))
	client.StartClient()
	for message, want := range map[proto.Message]error{
		couponMessage(): ErrNotDelivered, wrapperspb.String("coupon"): ErrUnknown,
	} {
		err := client.knockAtDoor(message)
		if !errors.Is(err, want) || errors.Is(err, actor.ErrTimeout) ||
			!strings.Contains(err.Error(), "shop.Coupon") {
			t.Errorf("got %v, want %v at once, with the type", err, want)
		}
	}
	// A topic's batch has the messages inside it.
	batch := &cluster.PubSubBatch{Envelopes: []proto.Message{couponMessage()}}
	if _, err := client.Request("front", "door", batch); !errors.Is(err, ErrNotDelivered) {
		t.Errorf("a batch: got %v, want %v", err, ErrNotDelivered)
	}
	if err := client.knockAtDoor(wrapperspb.String("open")); err != nil {
		t.Error(err)
	}
}

func TestASubscribedGrainGetsTheMessagesWhoseTypesItsProgramKnows(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c, got := newSecureCluster(t), make(chan string, 2)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			got <- m.Value
		}
	}))
	configure(t, c.founder, cluster.WithKinds(reader), withRemoting(nil)).StartMember()
	newer := configure(t, c.client, withRemoting(nil))
	newer.StartClient()
	courier := newer.provider.router.NewGrainCourier(ownerOf)
	defer courier.Close(0)
	courier.Deliver([]topics.Subscription{{Sort: topics.Grain, Scope: "reader", Name: "a"}},
		&cluster.PubSubBatch{Envelopes: []proto.Message{
			wrapperspb.String("before"), couponMessage(), wrapperspb.String("after"),
		}})
	for _, want := range []string{"before", "after"} {
		select {
		case text := <-got:
			if text != want {
				t.Errorf("got %q, want %q", text, want)
			}
		case <-time.After(patience):
			t.Fatalf("got no message, want %q", want)
		}
	}
	newer.awaitProblem(t, "lacks the type")
}

// The cluster's Shutdown closes the shared port, but the value needs its connections to leave.
func TestAValueLeavesAfterTheShutdownOfASharedPort(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var nodes []*node
	var values []*raftactor.Value[int, int, int]
	for k, o := range founders(t, 3, 0) {
		n := configure(t, o, doorKind(), withRemoting(nil))
		n.StartMember()
		o.Raft.Priority = 3 - k
		v, err := raftactor.Open(n.ActorSystem, "sum", o.Raft,
			func(sum *int, n int) (int, error) { return *sum + n, nil })
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close(ctx)
		nodes, values = append(nodes, n), append(values, v)
	}
	if _, err := values[0].Propose(ctx, 1); err != nil {
		t.Fatal(err)
	}
	nodes[0].Shutdown(true)
	if err := values[0].Leave(ctx); err != nil {
		t.Fatal(err)
	}
	status, err := values[1].Status(ctx)
	if _, failure := values[1].Propose(ctx, 1); err != nil || failure != nil ||
		len(status.Members) != 2 {
		t.Errorf("got %v, %v and the status %v, want two members that work", err, failure, status)
	}
}

func TestASubscriberGetsTheMessagesOfABatchThatItsProgramKnows(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newSecureCluster(t)
	member := configure(t, c.founder, withRemoting(nil))
	member.StartMember()
	client := configure(t, c.client, withRemoting(nil))
	client.StartClient()
	heard := make(chan string, 2)
	_, err := client.SubscribeWithReceive("news", func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			heard <- m.Value
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	// No other process may stop the deliveries.
	member.ActorSystem.Root.Stop(actor.NewPID(c.client.Raft.Address, cluster.PubSubDeliveryName))
	_, err = member.Publisher().PublishBatch(t.Context(), "news", &cluster.PubSubBatch{
		Envelopes: []proto.Message{wrapperspb.String("a"), couponMessage(), wrapperspb.String("b")},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"a", "b"} {
		select {
		case got := <-heard:
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		case <-time.After(patience):
			t.Fatalf("got nothing, want %q", want)
		}
	}
}
