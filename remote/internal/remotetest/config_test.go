package remotetest

import (
	"errors"
	"math"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// A configuration reports all its errors at once, each with the remedy.
func TestConfigurationErrors(t *testing.T) {
	authority, err := certs.NewAuthority()
	check(t, err)
	dir := t.TempDir()
	check(t, authority.WriteFiles(dir, "member", "raft://c/one", "127.0.0.1"))
	check(t, authority.WriteFiles(dir, "client", "raft://c"))
	check(t, authority.WriteFiles(dir, "unnamed", "", "127.0.0.1"))
	member, client := loadTLS(filepath.Join(dir, "member")), loadTLS(filepath.Join(dir, "client"))
	for name, test := range map[string]struct {
		config raftremote.Config
		want   string
	}{
		"no unit":               {raftremote.Config{Insecure: true, PeerTimeout: 3}, "time.Second missing"},
		"unlimited":             {raftremote.Config{Insecure: true, PeerTimeout: math.MaxInt64}, "cannot be unlimited"},
		"no security":           {raftremote.Config{Listen: "127.0.0.1:0"}, "set TLS"},
		"both":                  {raftremote.Config{TLS: member, Insecure: true}, "choose one"},
		"no port":               {raftremote.Config{Listen: "127.0.0.1", Insecure: true}, "want HOST:PORT"},
		"bad port":              {raftremote.Config{Listen: "127.0.0.1:70000", Insecure: true}, "from 0 to 65535"},
		"all interfaces":        {raftremote.Config{Listen: "0.0.0.0:7001", Insecure: true}, "set Advertise"},
		"advertised port 0":     {raftremote.Config{Listen: ":7001", Advertise: "db1:0", Insecure: true}, "want a host and a port"},
		"advertised no port":    {raftremote.Config{Listen: ":7001", Advertise: "db1", Insecure: true}, "want HOST:PORT"},
		"advertised client":     {raftremote.Config{Advertise: "db1:7001", Insecure: true}, "set Listen"},
		"bad host":              {raftremote.Config{Listen: ":7001", Advertise: "db 1:7001", Insecure: true}, "invalid character"},
		"negative":              {raftremote.Config{PeerTimeout: -time.Second, Insecure: true}, "PeerTimeout is -1000000000"},
		"long name":             {raftremote.Config{System: strings.Repeat("x", 300), Insecure: true}, "at most 256 bytes"},
		"no authorities":        {raftremote.Config{TLS: &raftremote.TLS{}}, "TLS.Authorities is required"},
		"no certificate":        {raftremote.Config{TLS: &raftremote.TLS{Authorities: member.Authorities}}, "TLS.Certificate is empty"},
		"a client that listens": {raftremote.Config{Listen: "127.0.0.1:0", TLS: client}, "a system that listens needs the URI"},
		"another system":        {raftremote.Config{Listen: "127.0.0.1:0", System: "two", TLS: member}, `for system "one"`},
		"another cluster":       {raftremote.Config{ClusterID: "d", TLS: member}, `for cluster "c"`},
		"another host":          {raftremote.Config{Listen: "localhost:0", TLS: member}, "not valid for the host"},
		"no identity":           {raftremote.Config{TLS: loadTLS(filepath.Join(dir, "unnamed"))}, "has no identity"},
	} {
		if err := test.config.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
	all := raftremote.Config{Listen: "x", PeerTimeout: -1}.Validate()
	for _, want := range []string{"invalid Listen", "PeerTimeout", "set TLS"} {
		if !strings.Contains(all.Error(), want) {
			t.Errorf("got %v, want %q, too", all, want)
		}
	}
	if _, err := raftremote.LoadTLS("missing.crt", "missing.key", "ca.crt"); err == nil {
		t.Error("missing files are loaded")
	}
}

// A busy port and a second start are errors, and leave nothing behind.
func TestStartErrors(t *testing.T) {
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer busy.Close()
	system := newSystem()
	var failed *raftremote.StartError
	_, err = raftremote.Start(system, raftremote.Config{Listen: busy.Addr().String(), Insecure: true})
	if !errors.As(err, &failed) || failed.Listen != busy.Addr().String() {
		t.Errorf("got %v, want a StartError", err)
	}
	for range 2 { // also after a stop
		r, err := raftremote.Start(system, raftremote.Config{Listen: "127.0.0.1:0", Insecure: true})
		check(t, err)
		if _, err := raftremote.Start(system, raftremote.Config{Insecure: true}); !errors.Is(err, raftremote.ErrStarted) {
			t.Errorf("got %v, want ErrStarted", err)
		}
		check(t, r.Stop(t.Context()))
		check(t, r.Stop(t.Context()))
		if r.Address() != "" {
			t.Errorf("it has the address %s after the stop", r.Address())
		}
		if _, err := r.Transport().Register("g", 1, nil); !errors.Is(err, raftremote.ErrStopped) {
			t.Errorf("got %v, want ErrStopped", err)
		}
	}
}

func TestAPortWithoutRemotingLogsTheRemedy(t *testing.T) {
	var log proctest.Log
	r, err := raftremote.Start(newSystem(), raftremote.Config{
		Listen: "127.0.0.1:0", Insecure: true, Logger: newTestLogger(&log),
	})
	check(t, err)
	defer r.Stop(t.Context())
	for start, want := range map[string]string{
		"PRI * HTTP/2.0": "start remoting here, on any port", "GET / HTTP/1.1": "check the port",
	} {
		c, err := net.Dial("tcp", r.Address())
		check(t, err)
		defer c.Close()
		_, err = c.Write([]byte(start))
		check(t, err)
		poller.Until(t, want, func() bool { return strings.Contains(log.String(), want) })
	}
}
