package capacitytest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
)

// A ledger has the range in which the count of each record must be. It is safe for concurrent use.
type ledger struct{ low, high []atomic.Int64 }

// A client calls the grains from the test's process.
type client struct {
	*fleet
	settings
	ledger
	cluster  *cluster.Cluster
	provider *raftcluster.Provider
}

func connect(f *fleet, data settings, l ledger) *client {
	data.Founders, data.Remoting = f.founders, "127.0.0.1:0"
	c := &client{fleet: f, settings: data, ledger: l}
	c.cluster, c.provider = configure(actor.NewActorSystem(actor.WithLoggerFactory(
		func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })), data)
	c.cluster.StartClient()
	return c
}

func (c *client) close() {
	c.check(c.provider.Close(context.Background()))
	c.cluster.Remote.Shutdown(true)
}

func (c *client) add(grain int) error {
	c.high[grain].Add(1)
	_, err := c.cluster.Request(fmt.Sprint(grain), "record", wrapperspb.Int64(1))
	if err == nil {
		c.low[grain].Add(1)
	} else if !errors.Is(err, raftcluster.ErrUnknown) {
		c.high[grain].Add(-1)
	}
	return err
}

func (c *client) fill() {
	var next atomic.Int64
	var callers sync.WaitGroup
	for range 64 {
		callers.Go(func() {
			for k := int(next.Add(1)) - 1; k < c.Grains && !c.Failed(); k = int(next.Add(1)) - 1 {
				if err := c.add(k); err != nil {
					c.Error(err)
				}
			}
		})
	}
	callers.Wait()
}

// An impact is the effect of a step on the load.
type impact struct {
	longestCall, longestTell time.Duration
	failures                 []error
}

// startLoad makes 20 calls a second. One in ten probes Tell, and the others add to random records.
func (c *client) startLoad() (stop func() impact) {
	ctx, cancel := context.WithCancel(c.Context())
	var calls sync.WaitGroup
	var mu sync.Mutex // guards result
	var result impact
	calls.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			calls.Go(func() {
				began := time.Now()
				err := c.callAtRandom()
				mu.Lock()
				defer mu.Unlock()
				result.longestCall = max(result.longestCall, time.Since(began))
				if err != nil {
					result.failures = append(result.failures, err)
				}
			})
		}
	})
	return func() impact {
		cancel()
		calls.Wait()
		return result
	}
}

func (c *client) callAtRandom() error {
	if rand.IntN(10) > 0 {
		return c.add(rand.IntN(c.Grains))
	}
	_, err := c.cluster.Request(fmt.Sprint(rand.IntN(16)), "probe", timestamppb.Now())
	return err
}

// takeLongestTell returns the longest delay of a probe since the last call.
func (c *client) takeLongestTell() time.Duration {
	reply, err := c.cluster.Request("sink", "probe", &emptypb.Empty{})
	c.check(err)
	return reply.(*durationpb.Duration).AsDuration()
}

// awaitCalm waits until the replicas are spread over all running members and up to date, and no
// message waits.
func (c *client) awaitCalm() {
	c.Helper()
	for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		status := c.provider.Status(c.Context())
		isCalm := len(status.Problems) == 0 && len(status.Partitions) > 0
		holders := map[string]bool{}
		for _, p := range status.Partitions {
			for _, address := range p.Copies {
				holders[address] = true
			}
			isCalm = isCalm && p.Bytes > 0 && p.Waiting == 0 &&
				fmt.Sprint(p.Copies) == fmt.Sprint(p.Wanted)
		}
		if isCalm && len(holders) == len(c.running()) {
			c.ask("status", "--all", "--wait")
			return
		}
		for _, h := range c.hosts {
			if h.process != nil && h.process.HasEnded() || time.Since(began) > patience {
				c.Fatalf("the cluster does not calm down: %+v", status)
			}
		}
	}
}

func (c *client) wakeAll() {
	for first := 0; first < c.Grains; first += wakeBatch {
		_, err := c.cluster.Request(fmt.Sprint(first), "waker", wrapperspb.Int64(1),
			cluster.WithTimeout(5*time.Minute))
		c.check(err)
	}
	for k := range c.Grains {
		c.low[k].Add(1)
		c.high[k].Add(1)
	}
}

// audit reads all records.
func (c *client) audit() {
	found := 0
	for g, err := range raftcluster.Grains[record](c.Context(), c.provider, "record") {
		c.check(err)
		k, _ := strconv.Atoi(g.Identity)
		low, high := c.low[k].Load(), c.high[k].Load()
		isDataRight := bytes.Equal(g.State.Data, c.dataOf(g.Identity))
		if found++; g.State.Count < low || g.State.Count > high || !isDataRight {
			c.Fatalf("record %d has the count %d, want %d to %d; its data is right: %t",
				k, g.State.Count, low, high, isDataRight)
		}
	}
	if found != c.Grains {
		c.Errorf("got %d records, want %d", found, c.Grains)
	}
}
