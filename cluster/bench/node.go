//go:build unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/netip"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
)

// settings are those of one process.
type settings struct {
	proctest.Wiring
	UsesDisthash        bool
	Lease               time.Duration
	TakeOverWhenRefused bool
	// Kinds is the number of kinds. Zero means one.
	Kinds int
}

// portOf returns the port of remoting, which identifies a process.
func portOf(w proctest.Wiring) int { return int(netip.MustParseAddrPort(w.Remoting).Port()) }

func memberID(port int) string { return fmt.Sprint("member", port) }

// A node is a member of a cluster. Its provider is nil with disthash.
type node struct {
	*cluster.Cluster
	provider *raftcluster.Provider
	kinds    []string
}

// noProvider leaves the list of members to the benchmark.
type noProvider struct{}

func (noProvider) StartMember(*cluster.Cluster) error { return nil }
func (noProvider) StartClient(*cluster.Cluster) error { return nil }
func (noProvider) Shutdown(bool) error                { return nil }

func startNode(s settings) (n node) {
	system, port := servicetest.NewSystem(slog.DiscardHandler), portOf(s.Wiring)
	system.ID = memberID(port)
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if work, ok := ctx.Message().(*durationpb.Duration); ok {
			time.Sleep(work.AsDuration())
			ctx.Respond(wrapperspb.Int32(int32(port)))
		}
	})
	var kinds []*cluster.Kind
	for i := range max(s.Kinds, 1) {
		n.kinds = append(n.kinds, fmt.Sprint("k", i))
		kinds = append(kinds, cluster.NewKind(n.kinds[i], props))
	}
	config := cluster.Configure("bench", noProvider{}, disthash.New(),
		servicetest.RemoteConfig(s.Wiring), cluster.WithKinds(kinds...))
	if !s.UsesDisthash {
		n.provider = servicetest.Must(raftcluster.New(raftcluster.Options{
			Lease: s.Lease, TakeOverWhenRefused: s.TakeOverWhenRefused,
			Raft: servicetest.RaftOptions(s.Wiring),
		}))
		n.provider.Configure(config)
	}
	n.Cluster = cluster.New(system, config)
	n.StartMember()
	return n
}

// serve gets lists of members from its input, and leaves when that ends.
func serve(s settings) {
	n, input := startNode(s), json.NewDecoder(os.Stdin)
	for ports := []int{}; input.Decode(&ports) == nil; {
		n.setMembers(ports)
	}
	n.Shutdown(true)
}

func (n node) setMembers(ports []int) {
	var members cluster.Members
	for _, port := range ports {
		members = append(members, &cluster.Member{
			Id: memberID(port), Host: "127.0.0.1", Port: int32(port), Kinds: n.kinds,
		})
	}
	n.MemberList.UpdateClusterTopology(members)
}

// call returns the port of the grain's process.
func (n node) call(grain string, work time.Duration) (int, error) {
	kind := n.kinds[int(crc32.ChecksumIEEE([]byte(grain)))%len(n.kinds)]
	reply, err := n.Request(grain, kind, durationpb.New(work))
	port, _ := reply.(*wrapperspb.Int32Value)
	return int(port.GetValue()), err
}

// stored returns the last index of the group's log, and the size of a backup.
func (n node) stored() (index uint64, size byteCount) {
	ctx := context.Background()
	group := servicetest.Must(n.provider.Group(ctx))
	servicetest.Check(group.Backup(ctx, &size))
	return servicetest.Must(group.Status(ctx)).LastIndex, size
}

type byteCount int

func (c *byteCount) Write(data []byte) (int, error) {
	*c += byteCount(len(data))
	return len(data), nil
}
