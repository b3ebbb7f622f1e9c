package remotetest

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/waittest"
	raftremote "example.com/raftactor/remote"
)

// Most tests use real processes: this test binary runs itself again as a member of a group. The
// test talks to the members with clients, over the link. A test that starts Proto.Actor's remoting
// itself needs proctest.IsAlone: that start sets gRPC's global logger, without a lock.

// TestMain also lets more tests wait together than the machine has processors.
func TestMain(m *testing.M) {
	if cfg, isChild := proctest.Settings[memberConfig](); isChild {
		if err := runMember(cfg); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	_ = flag.Set("test.parallel", "6")
	os.Exit(m.Run())
}

// patience limits a test that waits for something. It is long, since the machine may be busy.
const patience = 20 * time.Second

var poller = waittest.Poller{Timeout: patience, Pause: 5 * time.Millisecond}

// memberConfig configures a member's process.
type memberConfig struct {
	ID                uint64
	Listen, Advertise string
	// Founders are the addresses of the members 1, 2 and so on.
	Founders []string
	// Certificate is the path of the certificate without ".crt", or empty for Insecure.
	Certificate string
	// Load is the number of clients that propose commands of LoadBytes while the member leads.
	Load, LoadBytes int
	// ElectionTimeout is that of the member, or 0 for the default.
	ElectionTimeout time.Duration
	// Remoting: Proto.Actor's remoting uses the same port, and there is an actor "echo".
	Remoting bool
}

// runMember runs a member until its standard input ends.
func runMember(cfg memberConfig) error {
	system := newSystem()
	start := raftremote.Start
	if cfg.Remoting {
		start = startWithRemoting
	}
	remote, err := start(system, raftremote.Config{
		Listen: cfg.Listen, Advertise: cfg.Advertise, Insecure: cfg.Certificate == "", TLS: loadTLS(cfg.Certificate),
		CommandBytesMax: 4 << 20, Logger: newTestLogger(os.Stderr),
		PeerTimeout: peerTimeout(cfg.Certificate),
	})
	if err != nil {
		return err
	}
	var members []raft.Member
	for i, address := range cfg.Founders {
		members = append(members, raft.Member{ID: raft.ID(i + 1), Address: address})
	}
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: raft.ID(cfg.ID), Members: members, Store: raft.NewMemoryStore(),
		Transport:       remote.Transport(),
		ElectionTimeout: cfg.ElectionTimeout, CommandBytesMax: 2 << 20,
		Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	if err != nil {
		return err
	}
	client := raft.NewClient(system, pid)
	for range cfg.Load {
		go load(client, pid, cfg.LoadBytes)
	}
	fmt.Println("ready", remote.Address())
	_, _ = io.Copy(io.Discard, os.Stdin)
	client.Close()
	system.Root.StopFuture(pid).Wait()
	return remote.Stop(context.Background())
}

// load proposes commands while the member leads.
func load(client *raft.Client, pid *actor.PID, bytes int) {
	ctx := context.Background()
	for {
		s, err := client.Status(ctx, pid)
		if err != nil || s.Role != raft.Status_LEADER {
			time.Sleep(10 * time.Millisecond)
			continue
		}
		_, _ = client.Propose(ctx, make([]byte, bytes))
	}
}

// A counter counts commands.
type counter struct{ commands uint64 }

func (c *counter) Apply(raft.Command) ([]byte, error) { c.commands++; return c.Query(nil) }

func (c *counter) Query([]byte) ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, c.commands), nil
}

func (c *counter) Snapshot() (raft.View, error) { return counterView(c.commands), nil }
func (c *counter) Restore(r io.Reader) error    { return binary.Read(r, binary.BigEndian, &c.commands) }
func (counterView) Release()                    {}
func (v counterView) WriteTo(w io.Writer) (int64, error) {
	return 8, binary.Write(w, binary.BigEndian, uint64(v))
}

type counterView uint64

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

func newTestLogger(w io.Writer) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Level: hclog.Info, Output: w})
}

// peerTimeout is longer with TLS. Under the race detector on a busy machine, the handshakes of all
// parallel tests take seconds, and each one that times out is repeated.
func peerTimeout(certificate string) time.Duration {
	if certificate == "" {
		return 0
	}
	return patience / 4
}

func loadTLS(certificate string) *raftremote.TLS {
	if certificate == "" {
		return nil
	}
	t, err := raftremote.LoadTLS(certificate+".crt", certificate+".key", filepath.Join(filepath.Dir(certificate), "ca.crt"))
	if err != nil {
		panic(err)
	}
	return t
}

// A process is a member's process.
type process struct {
	*proctest.Process
	listen  string
	address string
}

func startMember(t *testing.T, cfg memberConfig) *process {
	t.Helper()
	p := &process{listen: cfg.Listen}
	p.Process = proctest.Start(t, fmt.Sprint("member ", cfg.ID), proctest.Child(t, cfg))
	if _, err := fmt.Fscanln(p.Output, new(string), &p.address); err != nil {
		t.Fatalf("starting member %d: %v", cfg.ID, err)
	}
	return p
}

// pid returns the raft actor of member 1 in the process.
func (p *process) pid() *actor.PID { return actor.NewPID(p.address, "raft/g/1") }

// A group has a process for each member, and a proxy before each process: all others connect there.
type group struct {
	*testing.T
	processes []*process
	proxies   []*proxytest.Proxy
	addresses []string
	client    *raft.Client
	system    *actor.ActorSystem
	remote    *raftremote.Remote
}

// startGroup starts a group of three members, and a client in this process, which has no port.
func startGroup(t *testing.T, change func(*memberConfig)) *group {
	t.Helper()
	g := &group{T: t}
	listen := make([]string, 3)
	for i := range listen {
		listen[i] = proxytest.FreeAddress(t)
		p, err := proxytest.New(listen[i])
		check(t, err)
		t.Cleanup(p.Close)
		g.proxies, g.addresses = append(g.proxies, p), append(g.addresses, p.Addr())
	}
	certificate := ""
	for i := range listen {
		cfg := memberConfig{ID: uint64(i + 1), Listen: listen[i], Advertise: g.addresses[i], Founders: g.addresses}
		if change != nil {
			change(&cfg)
		}
		if cfg.Certificate != "" {
			certificate = filepath.Join(filepath.Dir(cfg.Certificate), "client")
		}
		g.processes = append(g.processes, startMember(t, cfg))
	}
	g.system, g.remote, g.client = startClient(t, certificate, g.pids()...)
	g.propose()
	return g
}

// startClient starts a system without a port, and a client in it.
func startClient(t *testing.T, certificate string, members ...*actor.PID) (
	*actor.ActorSystem, *raftremote.Remote, *raft.Client,
) {
	t.Helper()
	system := newSystem()
	remote, err := raftremote.Start(system, raftremote.Config{
		PeerTimeout: peerTimeout(certificate),
		Insecure:    certificate == "", TLS: loadTLS(certificate), Logger: hclog.NewNullLogger(),
	})
	check(t, err)
	client := raft.NewClient(system, members...)
	t.Cleanup(func() {
		client.Close()
		check(t, remote.Stop(context.Background()))
		system.Shutdown()
	})
	return system, remote, client
}

func (g *group) pids() (pids []*actor.PID) {
	for i := range g.addresses {
		pids = append(pids, g.pid(i+1))
	}
	return pids
}

func (g *group) pid(id int) *actor.PID {
	return actor.NewPID(g.addresses[id-1], fmt.Sprint("raft/g/", id))
}

// propose proposes a command, and returns the number of all commands.
func (g *group) propose() uint64 {
	g.Helper()
	ctx, cancel := context.WithTimeout(g.Context(), patience)
	defer cancel()
	r, err := g.client.Propose(ctx, []byte("x"))
	check(g, err)
	return binary.BigEndian.Uint64(r.Data)
}

// leader returns the id of the leader.
func (g *group) leader() (id int) {
	g.Helper()
	poller.Until(g, "a leader", func() bool {
		for id = 1; id <= len(g.processes); id++ {
			if g.status(id).GetRole() == raft.Status_LEADER {
				return true
			}
		}
		return false
	})
	return id
}

// status returns the status of a member, or nil if it does not answer.
func (g *group) status(id int) *raft.Status {
	ctx, cancel := context.WithTimeout(g.Context(), 2*time.Second)
	defer cancel()
	s, _ := g.client.Status(ctx, g.pid(id))
	return s
}

// term waits for the status of a member, and returns its term.
func (g *group) term(id int) (term uint64) {
	g.Helper()
	poller.Until(g, "the member answers", func() bool {
		term = g.status(id).GetTerm()
		return term != 0
	})
	return term
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
