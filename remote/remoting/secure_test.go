package remoting_test

import (
	"crypto/tls"
	"path/filepath"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"example.com/raftactor/internal/harness/proctest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/remoting"
)

// asIfStarted returns a system and its remoting, which does not listen.
func asIfStarted(config *remote.Config) (*actor.ActorSystem, *remote.Remote) {
	system := actor.NewActorSystem()
	system.ProcessRegistry.Address = "db1:7001"
	return system, remote.NewRemote(system, config)
}

func TestNewRefusesARemotingWithoutPrepare(t *testing.T) {
	for name, options := range map[string][]remote.ConfigOption{
		"no option": nil,
		"replaced server options": {
			remoting.Prepare, func(c *remote.Config) { c.ServerOptions = nil },
		},
		"replaced dial options": {remoting.Prepare, func(c *remote.Config) { c.DialOptions = nil }},
	} {
		t.Run(name, func(t *testing.T) {
			system, r := asIfStarted(remote.Configure("127.0.0.1", 7001, options...))
			_, err := remoting.New(system, r)
			expectError(t, err, "lacks remoting.Prepare")
			_, err = remoting.NewInsecure(system, r)
			expectError(t, err, "lacks remoting.Prepare")
		})
	}
}

func TestNewAcceptsSendersWithoutACertificateOnlyOnLoopback(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	dir := t.TempDir()
	authority, err := certs.NewAuthority()
	check(t, err)
	check(t, authority.WriteFiles(dir, "db1", "raft://c/db1", "db1"))
	cert, key, ca := filepath.Join(dir, "db1.crt"), filepath.Join(dir, "db1.key"),
		filepath.Join(dir, "ca.crt")
	material, err := raftremote.LoadTLS(cert, key, ca)
	check(t, err)
	withTLS := func(clients tls.ClientAuthType) remote.ConfigOption {
		return remote.WithServerOptions(grpc.Creds(credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{material.Certificate},
			ClientCAs:    material.Authorities, ClientAuth: clients,
		})))
	}
	shared := func(config *remote.Config) {
		conns, err := raftremote.New(raftremote.Config{Listen: "db1:7001", TLS: material})
		check(t, err)
		for _, option := range conns.Options() {
			option(config)
		}
	}
	plain := remote.WithServerOptions()
	for name, test := range map[string]struct {
		host       string
		option     remote.ConfigOption
		isAccepted bool
	}{
		"loopback":                {"127.0.0.1", plain, true},
		"loopback by name":        {"localhost", plain, true},
		"loopback of IPv6":        {"[::1]", plain, true},
		"all interfaces":          {"0.0.0.0", plain, false},
		"no host":                 {"", plain, false},
		"a network":               {"192.0.2.1", plain, false},
		"TLS of the server alone": {"0.0.0.0", withTLS(tls.NoClientCert), false},
		"an optional certificate": {"0.0.0.0", withTLS(tls.VerifyClientCertIfGiven), false},
		"any certificate":         {"0.0.0.0", withTLS(tls.RequireAnyClientCert), false},
		"mutual TLS":              {"0.0.0.0", withTLS(tls.RequireAndVerifyClientCert), true},
		"a shared port":           {"0.0.0.0", shared, true},
	} {
		t.Run(name, func(t *testing.T) {
			config := remote.Configure(test.host, 7001, test.option, remoting.Prepare)
			system, r := asIfStarted(config)
			transport, err := remoting.New(system, r)
			if !test.isAccepted {
				expectError(t, err, "remoting.NewInsecure")
				transport, err = remoting.NewInsecure(system, r)
			}
			check(t, err)
			check(t, transport.Stop(t.Context()))
		})
	}
}
