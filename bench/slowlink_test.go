package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender/hashicorp"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
)

var slowLinkFor = flag.Duration("slowlink", 3*time.Second,
	"duration of TestSlowLinks for each library")

// slowLinks are the members' addresses, and proxies before them. When they are slow, everything
// that goes to a member shares 10 Mbit/s and a queue of 200 ms.
type slowLinks struct{ listen, addresses []string }

func newSlowLinks(t *testing.T) (l slowLinks, slow func()) {
	var proxies []*proxytest.Proxy
	for range 3 {
		address := proxytest.FreeAddress(t)
		p, err := proxytest.New(address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		proxies = append(proxies, p)
		l.listen, l.addresses = append(l.listen, address), append(l.addresses, p.Addr())
	}
	return l, func() {
		for _, p := range proxies {
			p.Share(proxytest.ToServer, proxytest.NewBandwidth(10_000_000/8, 200*time.Millisecond))
		}
	}
}

// TestSlowLinks compares the commits per second of 8 clients with commands of 1 MB.
func TestSlowLinks(t *testing.T) {
	if testing.Short() {
		t.Skip("takes half a minute")
	}
	own := commitsOverSlowLinks(t, startOursSlow)
	theirs := commitsOverSlowLinks(t, startHashicorpSlow)
	t.Logf("commits per second: %.2f with raftactor, %.2f with hashicorp/raft", own, theirs)
	if own < theirs-1/slowLinkFor.Seconds() { // one commit may end just after the time
		t.Errorf("%.2f commits per second with raftactor, want at least %.2f", own, theirs)
	}
}

// commitsOverSlowLinks starts a group, which returns how to propose to its leader.
func commitsOverSlowLinks(
	t *testing.T, start func(*testing.T, slowLinks) func([]byte) error,
) float64 {
	links, slow := newSlowLinks(t)
	propose := start(t, links)
	for propose([]byte("the group works")) != nil {
		time.Sleep(10 * time.Millisecond)
	}
	slow()
	var commits, failures atomic.Int64
	var clients sync.WaitGroup
	end := time.Now().Add(*slowLinkFor)
	for range 8 {
		clients.Go(func() {
			for time.Now().Before(end) {
				if err := propose(make([]byte, 1_000_000)); err != nil {
					failures.Add(1)
					time.Sleep(10 * time.Millisecond)
				} else if time.Now().Before(end) {
					commits.Add(1)
				}
			}
		})
	}
	clients.Wait()
	t.Logf("%d commits, %d failures", commits.Load(), failures.Load())
	return float64(commits.Load()) / slowLinkFor.Seconds()
}

func startOursSlow(t *testing.T, l slowLinks) func([]byte) error {
	var members []raft.Member
	for i, address := range l.addresses {
		members = append(members, raft.Member{ID: raft.ID(i + 1), Address: address})
	}
	var clients []*raft.Client
	var pids []*actor.PID
	for i := range l.addresses {
		system := ours.NewSystem()
		remote, err := raftremote.Start(system, raftremote.Config{
			Listen: l.listen[i], Advertise: l.addresses[i], Insecure: true,
			Logger: hclog.NewNullLogger(),
		})
		if err != nil {
			t.Fatal(err)
		}
		pid, err := raft.Spawn(system.Root, raft.Config{
			Group: "g", ID: raft.ID(i + 1), Members: members, Store: raft.NewMemoryStore(),
			Transport: remote.Transport(),
			Logger:    hclog.NewNullLogger(),
		}, func() raft.Machine { return &ours.Machine{} })
		if err != nil {
			t.Fatal(err)
		}
		clients, pids = append(clients, raft.NewClient(system, pid)), append(pids, pid)
		t.Cleanup(func() {
			clients[i].Close()
			_ = system.Root.StopFuture(pid).Wait()
			_ = remote.Stop(context.Background())
		})
	}
	return func(command []byte) error {
		ctx, cancel := context.WithTimeout(context.Background(), *slowLinkFor+10*time.Second)
		defer cancel()
		for i, c := range clients {
			if s, err := c.Status(ctx, pids[i]); err == nil && s.Role == raft.Status_LEADER {
				_, err := c.Propose(ctx, command)
				return err
			}
		}
		return errors.New("no leader")
	}
}

func startHashicorpSlow(t *testing.T, l slowLinks) func([]byte) error {
	var servers []hraft.Server
	for _, address := range l.addresses {
		servers = append(servers,
			hraft.Server{ID: hraft.ServerID(address), Address: hraft.ServerAddress(address)})
	}
	var nodes []*hraft.Raft
	for i, address := range l.addresses {
		advertised, err := net.ResolveTCPAddr("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		transport, err := hraft.NewTCPTransport(l.listen[i], advertised, 3, hashicorp.RoundTrip,
			io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		config, store := hraft.DefaultConfig(), hraft.NewInmemStore()
		config.LocalID, config.Logger = servers[i].ID, hclog.NewNullLogger()
		snapshots := hraft.NewInmemSnapshotStore()
		if err := hraft.BootstrapCluster(config, store, store, snapshots, transport,
			hraft.Configuration{Servers: servers}); err != nil {
			t.Fatal(err)
		}
		m := hashicorp.NewMachine(&tally.Machine{}, tally.FormBytes)
		node, err := hraft.NewRaft(config, m, store, store, snapshots, transport)
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, node)
		t.Cleanup(func() {
			_ = node.Shutdown().Error()
			_ = transport.Close()
		})
	}
	return func(command []byte) error {
		for _, n := range nodes {
			if n.State() == hraft.Leader {
				return n.Apply(command, *slowLinkFor).Error()
			}
		}
		return errors.New("no leader")
	}
}
