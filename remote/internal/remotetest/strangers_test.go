//go:build !race

package remotetest

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftpb"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/remoting"
)

// In these tests, members have TLS, and a stranger has remoting but no certificate.

// startPlainRemoting starts remoting without TLS, and the actor "echo".
func startPlainRemoting(t *testing.T, s *actor.ActorSystem, options ...remote.ConfigOption) {
	startRemoting(t, s, options...)
	_, err := s.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			ctx.Respond(m)
		}
	}), "echo")
	check(t, err)
}

// besideRemoting are the ways in which a value comes to have a remoting beside it.
var besideRemoting = map[string]func(*testing.T, *actor.ActorSystem, raftactor.Options) *sum{
	"remoting first": func(t *testing.T, s *actor.ActorSystem, o raftactor.Options) *sum {
		startPlainRemoting(t, s, remoting.Prepare)
		return openSum(t, s, "g", o)
	},
	"remoting later": func(t *testing.T, s *actor.ActorSystem, o raftactor.Options) *sum {
		defer startPlainRemoting(t, s, remoting.Prepare)
		return openSum(t, s, "g", o)
	},
	"later without Prepare": func(t *testing.T, s *actor.ActorSystem, o raftactor.Options) *sum {
		defer startPlainRemoting(t, s)
		return openSum(t, s, "g", o)
	},
}

func secureOptions(t *testing.T, certificate string) raftactor.Options {
	return raftactor.Options{Address: proxytest.FreeAddress(t), TLS: certificate}
}

func expectDenied(t *testing.T, p *probe, to *actor.PID, requests ...proto.Message) {
	t.Helper()
	for _, request := range requests {
		p.request(to, request)
		if got := expect[*raft.Rejected](t, p); got.Code != raft.Code_DENIED {
			t.Errorf("%T: got %v, want DENIED", request, got)
		}
	}
}

// attack tries to stop and to delete the member at an address. It returns when the messages have
// arrived.
func attack(t *testing.T, stranger *probe, address string) {
	for _, name := range []string{"raft/g/1", "raft/g/1/applier"} {
		stranger.system.Root.Stop(actor.NewPID(address, name))
		stranger.system.Root.Poison(actor.NewPID(address, name))
	}
	stranger.system.Root.RequestWithCustomSender(actor.NewPID(address, registry.AgentName),
		&raftpb.DeleteMember{Group: "g"}, newProbe(stranger.system).pid)
	stranger.request(actor.NewPID(address, "echo"), wrapperspb.String("still reachable"))
	expect[*wrapperspb.StringValue](t, stranger)
}

func expectTotal(t *testing.T, v *sum, want int) {
	t.Helper()
	got, err := v.Propose(patient(t), 0)
	if err != nil || got != want {
		t.Errorf("got the total %d and %v, want %d", got, err, want)
	}
}

func TestAStrangerReachesNoMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, open := range besideRemoting {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			c, s := newRoles(t), newSystem()
			o := secureOptions(t, c.own)
			v := open(t, s, o)
			stranger := newProbe(startRemoting(t, newSystem()))
			member := actor.NewPID(s.Address(), "raft/g/1")
			stranger.system.Root.Send(member, &raft.Propose{Command: []byte("1000")})
			expectDenied(t, stranger, member, &raft.Propose{Command: []byte("1000")},
				&raft.Subscribe{}, &raft.GetStatus{}, &raft.TakeSnapshot{}, &raftpb.ReadSnapshot{})
			attack(t, stranger, s.Address())
			expectTotal(t, v, 1)

			// The holders of certificates are served as before.
			linked, _, _ := startClient(t, c.member, member)
			expectAdministration(t, linked, o.Address, true)
			check(t, v.Backup(patient(t), io.Discard))
		})
	}
}

func TestInsecureRemotingGivesAStrangerTheRightsOfAClient(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, open := range besideRemoting {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s, o := newSystem(), secureOptions(t, newRoles(t).own)
			o.InsecureRemoting = true
			v := open(t, s, o)
			stranger := newProbe(startRemoting(t, newSystem()))
			expectAdministration(t, stranger.system, s.Address(), false)
			attack(t, stranger, s.Address())
			expectTotal(t, v, 2)
		})
	}
}

func TestInsecureRemotingOpensASharedPortOnlyToRemoting(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c, s := newRoles(t), newSystem()
	r := ports["shared"](t, s, raftremote.Config{
		Listen: proxytest.FreeAddress(t), TLS: loadTLS(c.own), InsecureRemoting: true,
	})
	v := openSum(t, s, "g", raftactor.Options{Remote: r})
	stranger := newProbe(startRemoting(t, newSystem()))
	expectAdministration(t, stranger.system, r.Address(), false)
	expectAdministration(t, startSecureRemoting(t, c.client), r.Address(), false)
	attack(t, stranger, r.Address())
	expectTotal(t, v, 3)

	linked, _, _ := startClient(t, "", memberAt(r))
	reply, _ := linked.Root.RequestFuture(memberAt(r), &raft.GetStatus{}, patience).Result()
	if _, isServed := reply.(*raft.Status); isServed {
		t.Error("the link has served a client without TLS")
	}
}

func TestAStrangerCannotRelayThroughTheLink(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c, relay := newRoles(t), newSystem()
	o := secureOptions(t, c.own)
	v := openSum(t, newSystem(), "g", o)
	connectSum(t, relay, o.Address, raftactor.Options{TLS: c.member})
	startPlainRemoting(t, relay)

	// Remoting of 2024 forwards a message whose target has a different address.
	target := actor.NewPID(o.Address, "raft/g/1")
	expectDenied(t, newProbe(relay), target, &raft.Propose{Command: []byte("1000")})
	expectTotal(t, v, 2)
}

func TestMembersAndClientsWithTLSRefuseARemotingWithoutPrepare(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c, s := newRoles(t), newSystem()
	o := alone(secureOptions(t, c.own))
	v := openSum(t, s, "g", o)
	startPlainRemoting(t, s, remoting.Prepare, remote.WithServerOptions())
	_, err := raftactor.Open(s, "further", o, addTo)
	wantWords(t, err, "remoting.Prepare")
	poller.Until(t, "a problem", func() bool {
		status, err := v.Status(patient(t))
		return err == nil && strings.Contains(status.String(), "remoting.Prepare")
	})

	s = startRemoting(t, newSystem())
	_, err = raftactor.Open(s, "g", alone(secureOptions(t, c.own)), addTo)
	wantWords(t, err, "remoting.Prepare")
	_, err = raftactor.Connect(s, "g", o.Address, raftactor.Options{TLS: c.client}, addTo)
	wantWords(t, err, "remoting.Prepare")
}

func TestAFurtherMemberDoesNotInheritInsecureRemoting(t *testing.T) {
	sampletest.SkipIfQuick(t)
	s, o := newSystem(), alone(secureOptions(t, newRoles(t).own))
	o.InsecureRemoting = true
	openSum(t, s, "g", o)
	o.InsecureRemoting = false
	_, err := raftactor.Open(s, "further", o, addTo)
	wantWords(t, err, "InsecureRemoting")
}

// A PID has the address of remoting, so a client that gets one asks there for the members' port.
func TestAClientWithTLSFindsItsMemberThroughAGuardedRemoting(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c, s, other := newRoles(t), newSystem(), newSystem()
	besideRemoting["remoting first"](t, s, secureOptions(t, c.own))
	startPlainRemoting(t, other, remoting.Prepare)
	connectSum(t, other, s.Address(), raftactor.Options{TLS: c.client})
}

func TestTheGuardLeavesAGroupOverRemotingAlone(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSystem()
	startPlainRemoting(t, s, remoting.Prepare)
	openSum(t, s, "secure", secureOptions(t, newRoles(t).own))
	spawnCounter(t, s, transportOver(t, s), 1, raft.Member{ID: 1, Address: s.Address()})
	stranger := newProbe(startRemoting(t, newSystem()))
	expectAdministration(t, stranger.system, s.Address(), true)
	expectDenied(t, stranger, actor.NewPID(s.Address(), "raft/secure/1"), &raft.GetStatus{})
}

func TestACertificateKeepsItsRoleAtTheOwnPortOfRemoting(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	c := newRoles(t)
	dir := filepath.Dir(c.own)
	authority, err := certs.OpenAuthority(dir)
	check(t, err)
	check(t, authority.WriteFiles(dir, "other", "raft://other/db1", "127.0.0.1"))
	s := startSecureRemoting(t, c.own)
	openSum(t, s, "g", secureOptions(t, c.own))
	expectAdministration(t, startSecureRemoting(t, c.member), s.Address(), true)
	expectAdministration(t, startSecureRemoting(t, c.client), s.Address(), false)
	expectDenied(t, newProbe(startSecureRemoting(t, filepath.Join(dir, "other"))),
		actor.NewPID(s.Address(), "raft/g/1"), &raft.GetStatus{})
}
