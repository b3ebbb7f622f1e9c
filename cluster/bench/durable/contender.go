package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/jackc/pgx/v5/pgxpool"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/bench/internal/measure"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
)

var poller = waittest.Poller{Timeout: 5 * time.Minute, Pause: 50 * time.Millisecond}

// settings are those of one process. A client has only Founders.
type settings struct {
	proctest.Wiring
	Partitions int
	// Postgres is a connection string, or empty.
	Postgres                    string
	StatesOnDisk, SharedWorkers bool
	// Build is the path of the members' program, or empty for this program.
	Build string
}

func startNode(s settings) *servicetest.Node {
	var pool *pgxpool.Pool
	if s.Postgres != "" {
		pool = servicetest.Must(pgxpool.New(context.Background(), s.Postgres+" pool_max_conns=16"))
	}
	options := raftcluster.Options{
		Raft: servicetest.RaftOptions(s.Wiring), Durable: []string{durableKind, largeKind},
		Partitions: s.Partitions, StatesOnDisk: s.StatesOnDisk,
	}
	options.Raft.SharedWorkers = s.SharedWorkers
	n := servicetest.NewNode(servicetest.NewSystem(slog.DiscardHandler), servicetest.Config{
		Name: "bench", Options: options, Remoting: servicetest.RemoteConfig(s.Wiring),
		Kinds: map[string]actor.Producer{
			durableKind: func() actor.Actor { return &durableAccount{} },
			largeKind:   newLargeAccount,
			leasedKind:  func() actor.Actor { return &leasedAccount{pool: pool} },
		},
	})
	n.Start()
	return n
}

// A contender is a cluster of child processes. This process is its client.
type contender struct {
	*proctest.Fleet
	t        proctest.T
	client   *servicetest.Node
	template settings
}

// found founds a cluster of three processes.
func found(t proctest.T, template settings) *contender {
	c := &contender{Fleet: proctest.NewFleet(t, 3), t: t, template: template}
	for _, h := range c.Hosts {
		c.start(h)
	}
	c.client = startNode(settings{
		Founders: c.Founders, Remoting: "127.0.0.1:0",
	})
	c.settle()
	return c
}

func (c *contender) start(h *proctest.Host) {
	s := c.template
	s.Wiring = h.Wiring
	cmd := proctest.Child(c.t, s)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if s.Build != "" {
		cmd.Path = s.Build
		// A build of release 0.12 reads its settings from this variable.
		cmd.Env = append(cmd.Env, "RAFTCLUSTER_CHILD="+string(servicetest.Must(json.Marshal(s))))
	}
	h.Start(cmd)
}

// stop ends the client and the processes, and removes their data.
func (c *contender) stop() {
	servicetest.Check(c.client.Provider.Close(context.Background()))
	c.client.Remote.Shutdown(false)
	for _, h := range c.Hosts {
		h.Kill()
		h.Erase()
	}
}

// grow adds processes, and waits until the copies have moved.
func (c *contender) grow(count int) {
	present := proctest.Addresses(c.Hosts)
	for range count {
		h := c.AddMember()
		h.Join = present // and not the other new processes
		c.start(h)
	}
	c.settle()
}

// settle waits until the leaders are spread, and all processes have equally many copies. The
// cluster's own group has a leader, too, so with under five partitions a process may lead none.
func (c *contender) settle() {
	poller.Until(c.t, "the copies are spread", func() bool {
		s := c.client.Provider.Status(context.Background())
		copies, leaders := c.copies(), map[string]bool{}
		for _, p := range s.Partitions {
			if leaders[p.Leader] = true; !slices.Equal(p.Copies, p.Wanted) {
				return false
			}
		}
		isMoving := func(k raftcluster.KindStatus) bool { return k.Moving > 0 }
		return len(s.Problems) == 0 && !slices.ContainsFunc(s.Kinds, isMoving) &&
			len(copies) == len(c.Hosts) && slices.Max(copies)-slices.Min(copies) <= 1 &&
			len(leaders) >= min(3, (len(s.Partitions)+1)/2)
	})
}

// copies returns the number of copies in each process that has any, in order.
func (c *contender) copies() []int {
	counts := map[string]int{}
	for _, p := range c.client.Provider.Status(context.Background()).Partitions {
		for _, address := range p.Copies {
			counts[address]++
		}
	}
	return slices.Sorted(maps.Values(counts))
}

func (c *contender) call(kind, identity string, amount int64) (balance int64, err error) {
	reply, err := c.client.Request(identity, kind, wrapperspb.Int64(amount))
	value, _ := reply.(*wrapperspb.Int64Value)
	return value.GetValue(), err
}

// underLoad makes a change while 64 durable grains write.
func (c *contender) underLoad(change func()) measure.Impact {
	write := func(grain int) error {
		_, err := c.call(durableKind, fmt.Sprint("busy-", grain), 1)
		return err
	}
	return measure.Load{Grains: 64, Call: write, Pause: 10 * time.Millisecond}.During(change)
}
