//go:build !race

package remotetest

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftpb"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/remoting"
)

// These tests check "Who can administer a group" in docs/operating/security.md.

// roles are the paths of certificates for this host, without ".crt".
type roles struct{ own, member, client string }

func newRoles(t *testing.T) roles {
	one, two := twoCertificates(t)
	dir := filepath.Dir(one)
	authority, err := certs.OpenAuthority(dir)
	check(t, err)
	check(t, authority.WriteFiles(dir, "user", "raft://c", "127.0.0.1"))
	return roles{one, two, filepath.Join(dir, "user")}
}

// startSecureRemoting starts plain remoting with mutual TLS.
func startSecureRemoting(t *testing.T, certificate string) *actor.ActorSystem {
	pair, err := tls.LoadX509KeyPair(certificate+".crt", certificate+".key")
	check(t, err)
	pool, system := loadTLS(certificate).Authorities, newSystem()
	mutual := credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool,
		ClientAuth: tls.RequireAndVerifyClientCert,
	})
	base := remote.NewRemote(system, remote.Configure("127.0.0.1", 0,
		remote.WithDialOptions(grpc.WithTransportCredentials(mutual)),
		remote.WithServerOptions(grpc.Creds(mutual)), remoting.Prepare))
	base.Start()
	t.Cleanup(func() { base.Shutdown(false) })
	return system
}

func spawnCounter(t *testing.T, s *actor.ActorSystem, transport raft.Transport, id raft.ID,
	members ...raft.Member,
) *actor.PID {
	pid, err := raft.Spawn(s.Root, raft.Config{
		Group: "g", ID: id, Members: members, Store: raft.NewMemoryStore(), Transport: transport,
		Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	check(t, err)
	t.Cleanup(func() { _ = s.Root.StopFuture(pid).Wait() })
	return pid
}

func transportOver(t *testing.T, s *actor.ActorSystem) raft.Transport {
	transport, err := remoting.New(s, remote.GetRemote(s))
	check(t, err)
	t.Cleanup(func() { _ = transport.Stop(t.Context()) })
	return transport
}

// expectAdministration checks whether a system may administer the group at an address, with plain
// messages and with a client. It may always propose.
func expectAdministration(t *testing.T, s *actor.ActorSystem, address string, isAllowed bool) {
	t.Helper()
	member := actor.NewPID(address, "raft/g/1")
	client := raft.NewClient(s, member)
	defer client.Close()
	_, err := client.Propose(patient(t), []byte("1"))
	check(t, err)
	_, data, err := client.OpenSnapshot(patient(t), member)
	if err == nil {
		_, err = io.Copy(io.Discard, data)
	}
	if isAllowed && err != nil || !isAllowed && !errors.Is(err, raft.ErrDenied) {
		t.Errorf("a client's backup: got %v, want it allowed: %t", err, isAllowed)
	}
	for _, request := range []proto.Message{
		&raft.TakeSnapshot{}, &raftpb.ReadSnapshot{}, &raft.TransferLeadership{},
		&raft.ChangeMembers{Change: raft.ChangeMembers_PROMOTE, Id: 9},
	} {
		reply, err := s.Root.RequestFuture(member, request, patience).Result()
		check(t, err)
		rejected, _ := reply.(*raft.Rejected)
		if isAllowed == (rejected.GetCode() == raft.Code_DENIED) {
			t.Errorf("%T: got %v, want it allowed: %t", request, reply, isAllowed)
		}
	}
}

func allowAll(raftremote.Identity, raftremote.Request) error { return nil }
func denyAll(raftremote.Identity, raftremote.Request) error  { return errors.New("closed") }

func TestAnySenderAdministersAGroupOverTheTransport(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c := newRoles(t)
	s := startSecureRemoting(t, c.own)
	spawnCounter(t, s, transportOver(t, s), 1, raft.Member{ID: 1, Address: s.Address()})
	sender := startSecureRemoting(t, c.client)
	expectAdministration(t, sender, s.Address(), true)
}

func TestOnlyTheLinkAdministersAtAnInsecurePortOfTheMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		openSum(t, s, "g", raftactor.Options{Remote: r})
		expectAdministration(t, startRemoting(t, newSystem()), r.Address(), false)
		linked, _, _ := startClient(t, "", memberAt(r))
		expectAdministration(t, linked, r.Address(), true)
	})
}

func TestNoCertificateLetsPlainRemotingAdminister(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c := newRoles(t)
	for _, authorize := range []func(raftremote.Identity, raftremote.Request) error{nil, allowAll} {
		cfg := raftremote.Config{
			Listen: proxytest.FreeAddress(t), TLS: loadTLS(c.own), Authorize: authorize,
		}
		sharing := newSystem()
		shared := ports["shared"](t, sharing, cfg)
		openSum(t, sharing, "g", raftactor.Options{Remote: shared})

		cfg.Listen, cfg.TLS = proxytest.FreeAddress(t), loadTLS(c.own)
		separate := startSecureRemoting(t, c.own)
		gateway, err := raftremote.Start(separate, cfg)
		check(t, err)
		spawnCounter(t, separate, gateway.Transport(), 1, raft.Member{ID: 1, Address: cfg.Listen})

		for _, certificate := range []string{c.client, c.member} {
			plain := startSecureRemoting(t, certificate)
			linked, _, _ := startClient(t, certificate, memberAt(shared))
			for _, r := range []*raftremote.Remote{shared, gateway} {
				expectAdministration(t, plain, r.Address(), false)
				expectAdministration(t, linked, r.Address(),
					certificate == c.member || authorize != nil)
			}
		}
	}
}

func TestAuthorizeSeesPlainRemotingAtThePortOfTheMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	for name, start := range ports {
		s := newSystem()
		r := start(t, s, raftremote.Config{
			Listen: proxytest.FreeAddress(t), Insecure: true, Authorize: denyAll,
		})
		openSum(t, s, "g", raftactor.Options{Remote: r})
		sender := newProbe(startRemoting(t, newSystem()))
		for _, request := range []any{
			&raft.Propose{}, &raft.Query{}, &raft.Subscribe{}, &raft.GetStatus{},
		} {
			sender.request(memberAt(r), request)
			if got := expect[*raft.Rejected](t, sender); got.Code != raft.Code_DENIED {
				t.Errorf("%s port, %T: got %v, want DENIED", name, request, got)
			}
		}
	}
}

// The messages of package remoting speak for a member, and can forward any request.
func TestTheTransportOnASharedPortNeedsAMembersCertificate(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, isMember := range map[string]bool{"member": true, "client": false} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			var log proctest.Log
			c, s := newRoles(t), newSystem()
			r := ports["shared"](t, s, raftremote.Config{
				Listen: proxytest.FreeAddress(t), TLS: loadTLS(c.own), Logger: newTestLogger(&log),
			})
			certificate := c.client
			if isMember {
				certificate = c.member
			}
			peer := startSecureRemoting(t, certificate)
			members := []raft.Member{
				{ID: 1, Address: r.Address()}, {ID: 2, Address: peer.Address()},
			}
			client := raft.NewClient(s, spawnCounter(t, s, transportOver(t, s), 1, members...))
			defer client.Close()
			spawnCounter(t, peer, transportOver(t, peer), 2, members...)
			var isApplied atomic.Bool
			check(t, client.ProposeAsync(t.Context(), nil, func(_ raft.Result, err error) {
				isApplied.Store(err == nil)
			}))
			poller.Until(t, "a result or a warning", func() bool {
				return isApplied.Load() || strings.Contains(log.String(), "a member's certificate")
			})
			if isApplied.Load() != isMember {
				t.Errorf("got a result: %t, want %t", isApplied.Load(), isMember)
			}
		})
	}
}

// Without the filter, remoting would forward such a message to itself for ever.
func TestAPortAcceptsADifferentSpellingOfItsAddress(t *testing.T) {
	atEachPort(t, func(t *testing.T, s *actor.ActorSystem, r *raftremote.Remote) {
		v := openSum(t, s, "g", raftactor.Options{Remote: r})
		_, port, _ := net.SplitHostPort(r.Address())
		address := net.JoinHostPort("localhost", port)
		var hasForwarded atomic.Bool
		s.EventStream.Subscribe(func(event any) {
			if e, ok := event.(*remote.EndpointConnectedEvent); ok && e.Address == address {
				hasForwarded.Store(true)
			}
		})
		sender := newProbe(startRemoting(t, newSystem()))
		if s.Address() == r.Address() { // only a shared port serves the application's actors
			sender.request(actor.NewPID(address, "echo"), wrapperspb.String("hello"))
			expect[*wrapperspb.StringValue](t, sender)
		}
		sender.system.Root.Send(actor.NewPID(address, "missing"), wrapperspb.String("hello"))
		sender.watch(t, actor.NewPID(address, "raft/g/1"))
		check(t, v.Close(patient(t)))
		expect[*actor.Terminated](t, sender)
		if hasForwarded.Load() {
			t.Error("the member's system has dialed itself")
		}
	})
}
