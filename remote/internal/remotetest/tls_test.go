package remotetest

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// certificates are the files of the members system1 to system3, and of a client.
type certificates struct {
	t         *testing.T
	dir       string
	authority *certs.Authority
}

func newCertificates(t *testing.T) *certificates {
	authority, err := certs.NewAuthority()
	check(t, err)
	c := &certificates{t: t, dir: t.TempDir(), authority: authority}
	c.write()
	return c
}

// write writes new certificates with the authority's validity.
func (c *certificates) write() {
	for name, identity := range map[string]string{
		"system1": "raft://c/system1", "system2": "raft://c/system2", "system3": "raft://c/system3",
		"client": "raft://c", "stranger": "raft://other", "system4": "raft://c/system4",
	} {
		check(c.t, c.authority.WriteFiles(c.dir, name, identity, "127.0.0.1"))
	}
}

// writeFirst writes a new certificate for member 1 only.
func (c *certificates) writeFirst() {
	check(c.t, c.authority.WriteFiles(c.dir, "system1", "raft://c/system1", "127.0.0.1"))
}

func (c *certificates) path(name string) string { return filepath.Join(c.dir, name) }

// startSecureGroup starts a group with TLS.
func startSecureGroup(t *testing.T, c *certificates) *group {
	names := []string{"system1", "system2", "system3"}
	return startGroup(t, func(cfg *memberConfig) { cfg.Certificate = c.path(names[cfg.ID-1]) })
}

// Certificates are replaced while the group runs. Connections stay. Links that were lost after the
// certificates had expired return after the renewal.
func TestCertificatesAreReloaded(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newCertificates(t)
	g := startSecureGroup(t, c)
	term := g.term(g.leader())
	isReported := func() bool {
		for _, p := range g.status(1).GetProblems() {
			if p.Kind == raft.Problem_TRANSPORT && strings.Contains(p.Detail, "expire") {
				return true
			}
		}
		return false
	}
	if isReported() {
		t.Error("a certificate that is valid for a day counts as expiring")
	}
	var expiry time.Time
	c.authority.Validity = 2 * time.Second
	poller.Until(t, "the status shows that the certificate expires", func() bool {
		if time.Now().After(expiry) { // a busy member may not have read the last one in time
			c.authority.Validity += time.Second
			c.writeFirst()
			expiry = time.Now().Add(c.authority.Validity)
		}
		return isReported()
	})
	if got := g.term(g.leader()); got != term {
		t.Errorf("term %d after the renewal, want %d", got, term)
	}
	poller.Until(t, "the certificate has expired", func() bool { return time.Now().After(expiry) })
	for _, p := range g.proxies {
		p.Cut()
	}
	poller.Until(t, "the links are gone", func() bool { return g.status(1) == nil })
	c.authority.Validity = 0
	c.write()
	r, err := g.client.Propose(t.Context(), nil)
	check(t, err)
	poller.Until(t, "the member is back", func() bool {
		return g.status(1).GetAppliedIndex() >= uint64(r.Index) && !isReported()
	})
}

// By default, clients may use a group, and only members' systems may administer it.
func TestClientsMayNotAdminister(t *testing.T) {
	t.Parallel()
	c := newCertificates(t)
	g := startSecureGroup(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	leader := g.leader()
	for name, administer := range map[string]func(*raft.Client) error{
		"change members": func(client *raft.Client) error { return client.AddMember(ctx, 4, "127.0.0.1:1") },
		"transfer":       func(client *raft.Client) error { return client.TransferLeadership(ctx, raft.ID(leader%3+1)) },
		"read a snapshot": func(*raft.Client) error {
			future := g.system.Root.RequestFuture(g.pid(leader), &raft.ReadSnapshot{}, patience)
			reply, err := future.Result()
			if rejected, ok := reply.(*raft.Rejected); ok {
				return rejected.Err()
			}
			return err
		},
		"snapshot": func(client *raft.Client) error {
			_, err := client.TakeSnapshot(ctx, g.pid(leader))
			return err
		},
	} {
		err := administer(g.client)
		if !errors.Is(err, raft.ErrDenied) || !errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("%s with a client's certificate: got %v, want ErrDenied", name, err)
		}
		if err != nil && !strings.Contains(err.Error(), "needs a member's certificate") {
			t.Errorf("%s: got %v, want the remedy", name, err)
		}
	}
	_, _, member := startClient(t, c.path("system3"), g.pids()...)
	if _, err := member.TakeSnapshot(ctx, g.pid(leader)); err != nil {
		t.Errorf("snapshot with a member's certificate: %v", err)
	}
}

// When two systems do not fit together, both log the cause.
func TestBothSidesLogWhyTheyDoNotConnect(t *testing.T) {
	t.Parallel()
	c, other := newCertificates(t), newCertificates(t)
	address := proxytest.FreeAddress(t)
	member := memberConfig{ID: 1, Listen: address, Advertise: address, Founders: []string{address}}
	secure := member
	secure.Certificate = c.path("system1")
	for name, test := range map[string]struct {
		member         memberConfig
		client         string
		logged, caused string
	}{
		"client without TLS":   {secure, "", "does not use TLS", "requires TLS"},
		"member without TLS":   {member, c.path("client"), "uses TLS", "handshake failure"},
		"unknown authority":    {secure, other.path("client"), "does not accept this system's certificate", "unknown authority"},
		"client of a stranger": {secure, c.path("stranger"), "belongs to cluster", "belongs to cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			p := startMember(t, test.member)
			defer p.Kill()
			var log proctest.Log
			system := newSystem()
			remote, err := raftremote.Start(system, raftremote.Config{
				Insecure: test.client == "", TLS: loadTLS(test.client), Logger: newTestLogger(&log),
				PeerTimeout: peerTimeout(test.client),
			})
			check(t, err)
			defer remote.Stop(t.Context())
			client := raft.NewClient(system, p.pid())
			defer client.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if _, err := client.Propose(ctx, nil); err == nil {
				t.Error("the client has access")
			}
			poller.Until(t, "the member logs the cause",
				func() bool { return strings.Contains(p.Log.String(), test.logged) })
			poller.Until(t, "the client logs "+test.caused, func() bool {
				return strings.Contains(log.String(), test.caused)
			})
		})
	}
}

// Clients cannot use up the connections of members.
func TestClientsDoNotKeepMembersApart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	address := proxytest.FreeAddress(t)
	system := newSystem()
	remote, err := raftremote.Start(system, raftremote.Config{
		Listen: address, Insecure: true, ClientConnectionsMax: 2, Logger: hclog.NewNullLogger(),
	})
	check(t, err)
	defer remote.Stop(t.Context())
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: 1, Members: []raft.Member{{ID: 1, Address: address}}, Store: raft.NewMemoryStore(),
		Transport: remote.Transport(), Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	check(t, err)
	defer func() { _ = system.Root.StopFuture(pid).Wait() }()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	remotePID := (&process{address: address}).pid()
	for i := range 4 {
		_, _, client := startClient(t, "", remotePID)
		short, cancel := context.WithTimeout(ctx, time.Second)
		if i < 2 {
			short = ctx
		}
		_, err := client.Propose(short, nil)
		cancel()
		if isAccepted := err == nil; isAccepted != (i < 2) {
			t.Errorf("client %d: got %v", i+1, err)
		}
	}
	joiner := startMember(t, memberConfig{ID: 2, Listen: "127.0.0.1:0"})
	own := raft.NewClient(system, pid)
	defer own.Close()
	check(t, own.AddMember(ctx, 2, joiner.address))
	poller.Until(t, "the new member catches up", func() bool { return own.Promote(ctx, 2) == nil })
}

// A system cannot speak for a member of another one, although its certificate is valid for the same
// host: when a member is down, no other system takes its place.
func TestNoSystemSpeaksForAnother(t *testing.T) {
	t.Parallel()
	c := newCertificates(t)
	g := startSecureGroup(t, c)
	victim := g.leader()%3 + 1
	g.processes[victim-1].Kill()
	g.propose()
	impostor := startMember(t, memberConfig{
		ID: uint64(victim), Listen: g.processes[victim-1].listen, Advertise: g.addresses[victim-1], Founders: g.addresses,
		Certificate: c.path("system4"),
	})
	poller.Until(t, "the members refuse the impostor", func() bool {
		return strings.Contains(g.processes[g.leader()-1].Log.String(), "which belongs to system")
	})
	time.Sleep(200 * time.Millisecond)
	_, _, client := startClient(t, c.path("client"), g.pid(victim))
	s, err := client.Status(t.Context(), g.pid(victim))
	check(t, err)
	if s.LastIndex > 1 || s.CommitIndex > 1 {
		t.Errorf("the impostor has the log up to %d", s.LastIndex)
	}
	impostor.Kill()
	c.authority.Validity = 0
	startMember(t, memberConfig{
		ID: uint64(victim), Listen: g.processes[victim-1].listen, Advertise: g.addresses[victim-1], Founders: g.addresses,
		Certificate: c.path(fmt.Sprint("system", victim)),
	})
	poller.Until(t, "the true system is accepted", func() bool { return g.status(victim) != nil })
}

// Invalid files do not replace the certificates in use.
func TestInvalidTLSFilesAreIgnored(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newCertificates(t)
	g := startSecureGroup(t, c)
	check(t, os.WriteFile(c.path("system1.crt"), []byte("damaged"), 0o600))
	c.authority.Validity = -time.Second // the error has the current time, so it is never the same
	check(t, c.authority.WriteFiles(c.dir, "system2", "raft://c/system2", "127.0.0.1"))
	for _, p := range g.processes[:2] {
		poller.Until(t, "the member logs the damage", func() bool {
			return strings.Contains(p.Log.String(), "cannot reload the TLS files")
		})
	}
	g.proxies[0].Cut()
	g.propose()
	poller.Until(t, "member 1 is connected again", func() bool { return g.status(1) != nil })
	reports := func(want bool) func() bool {
		return func() bool {
			s := g.status(1)
			return s != nil && strings.Contains(fmt.Sprint(s.Problems), "cannot reload") == want
		}
	}
	poller.Until(t, "the status has the problem", reports(true))
	c.authority.Validity = 0
	c.writeFirst()
	poller.Until(t, "the problem ends", reports(false))
}

func TestATruncatedAuthorityGetsAWarningAndANote(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newCertificates(t)
	whole, err := os.ReadFile(c.path("ca.crt"))
	check(t, err)
	bundle := string(whole[:len(whole)/2]) + "\n" + string(whole)
	check(t, os.WriteFile(c.path("ca.crt"), []byte(bundle), 0o600))
	g := startSecureGroup(t, c)
	const want = "1 of the certificates in"
	reports := func(isWanted bool) func() bool {
		return func() bool {
			s := g.status(1)
			return s != nil && strings.Contains(fmt.Sprint(s.Notes), want) == isWanted
		}
	}
	poller.Until(t, "the status has the note", reports(true))
	poller.Until(t, "the member warns", func() bool {
		return strings.Contains(g.processes[0].Log.String(), want)
	})
	check(t, os.WriteFile(c.path("ca.crt"), whole, 0o600))
	poller.Until(t, "the note ends", reports(false))
}

// Nothing that strangers or clients send to the port stops a member or changes its term.
func TestStormAtThePort(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	c := newCertificates(t)
	g := startSecureGroup(t, c)
	leader := g.leader()
	term := g.term(leader)
	r := rand.New(rand.NewPCG(1, 2))
	starts := []string{
		"", "RAFTLINK", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "GET / HTTP/1.1\r\n\r\n", "\x16\x03\x01\x02\x00\x01\x00",
		"RAFTLINK\xff\xff\xff\xff", "RAFTLINK\x00\x00\x00\x00", "RAFTLINK\x00\x0f\x00\x00",
	}
	config := c.config("client")
	for i := range *storm {
		if i%3 == 0 {
			sendMutatedFrames(t, r, g.addresses[r.IntN(3)], config)
			continue
		}
		conn, err := net.Dial("tcp", g.addresses[r.IntN(3)])
		check(t, err)
		if r.IntN(2) == 0 { // with a client's certificate
			conn = tls.Client(conn, config)
		}
		garbage := make([]byte, r.IntN(5000))
		for i := range garbage {
			garbage[i] = byte(r.Uint32())
		}
		_, _ = conn.Write([]byte(starts[r.IntN(len(starts))] + string(garbage)))
		conn.Close()
	}
	g.propose()
	for id := 1; id <= 3; id++ {
		if got := g.term(id); got != term {
			t.Errorf("member %d is in term %d, want %d", id, got, term)
		}
	}
}

var storm = flag.Int("storm", 300, "number of hostile connections in TestStormAtThePort")

// sendMutatedFrames completes a client's handshake, and sends damaged and repeated requests.
func sendMutatedFrames(t *testing.T, r *rand.Rand, address string, config *tls.Config) {
	section := func(s string) string {
		return string(binary.LittleEndian.AppendUint32(nil, uint32(len(s)))) + s
	}
	text := func(s string) string { return string(binary.AppendUvarint(nil, uint64(len(s)))) + s }
	conn, err := tls.Dial("tcp", address, config)
	check(t, err)
	defer conn.Close()
	check(t, conn.SetDeadline(time.Now().Add(patience)))
	const versionsAndKind, process, frameBytesMax = "\x02\x02\x03", "12345678", "\x80\x80\x80\x04"
	const timeoutAndFragments = "\x00\x01"
	_, err = io.WriteString(conn, "RAFTLINK"+section("\x01"+section(
		versionsAndKind+text("c")+text("")+text("")+text(address)+process+frameBytesMax+
			timeoutAndFragments)))
	check(t, err)
	var reply [5]byte
	if _, err := io.ReadFull(conn, reply[:]); err != nil || reply[4] != 1 {
		t.Fatalf("got %v, %v, want a hello", reply, err)
	}
	requests := []proto.Message{
		&raft.Propose{Command: []byte("command"), Session: 1, Sequence: 1}, &raft.GetStatus{},
		&raft.Query{MinIndex: 1000}, &raft.Subscribe{FromIndex: 1}, &raft.GrantCredit{UpTo: 9},
		&raft.TransferLeadership{Target: 2}, &raft.Status{Term: 9},
	}
	for range 20 {
		m := requests[r.IntN(len(requests))]
		data, _ := proto.Marshal(m)
		kind := string(rune(max(0, r.IntN(12)-6)))
		frame := []byte(section("\x05" + section(kind+text("raft/g/0")+text("sender")+"\x00"+
			text(string(proto.MessageName(m)))+text(string(data)))))
		for range r.IntN(3) {
			frame[r.IntN(len(frame))] ^= 1 << r.IntN(8)
		}
		_, _ = conn.Write(bytes.Repeat(frame, 1+r.IntN(2)))
	}
	_ = conn.CloseWrite()
	_, _ = io.Copy(io.Discard, conn) // until the member has handled them
}

// The authority is replaced without a restart, and only its clients lose their connections.
func TestTheAuthorityIsReplaced(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	h, next := startHost(t, nil), newCertificates(t)
	both := append(h.authority.PEM(), next.authority.PEM()...)
	for _, c := range []*certificates{h.certificates, next} {
		check(t, os.WriteFile(c.path("ca.crt"), both, 0o600))
	}
	old := h.config("client")
	_, _, before := startClient(t, h.path("client"), h.address("g"))
	_, _, after := startClient(t, next.path("client"), h.address("g"))
	works := func(c *raft.Client) bool {
		_, err := c.Status(h.ctx, h.address("g"))
		return err == nil
	}
	poller.Until(t, "both authorities count", func() bool { return works(before) && works(after) })
	check(t, next.authority.WriteFiles(h.dir, "system1", "raft://c/system1", "127.0.0.1"))
	check(t, os.WriteFile(h.path("ca.crt"), next.authority.PEM(), 0o600))
	poller.Until(t, "the old authority is rejected", func() bool {
		conn, err := tls.Dial("tcp", h.pid.Address, old)
		check(t, err)
		defer conn.Close()
		_ = conn.CloseWrite()
		_, err = conn.Read(make([]byte, 1))
		return strings.Contains(fmt.Sprint(err), "remote error")
	})
	poller.Until(t, "the old client is disconnected", func() bool { return !works(before) })
	if !works(after) {
		t.Error("the client of the new authority was disconnected")
	}
}
