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

	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/platform/parallel"
)

// A ledger has the range in which the count of each record must be. It is safe for concurrent use.
type ledger struct{ low, high []atomic.Int64 }

// A client calls the grains from the test's process.
type client struct {
	*site
	ledger
	node *servicetest.Node
}

func connect(s *site, l ledger) *client {
	wiring := proctest.Wiring{Founders: s.Founders, Remoting: "127.0.0.1:0"}
	return &client{s, l, startNode(settings{Wiring: wiring}, slog.DiscardHandler)}
}

func (c *client) close() { c.check(c.node.Stop(context.Background())) }

func (c *client) add(grain int) error {
	c.high[grain].Add(1)
	_, err := c.node.Request(fmt.Sprint(grain), "record", wrapperspb.Int64(1))
	if err == nil {
		c.low[grain].Add(1)
	} else if !errors.Is(err, raftcluster.ErrUnknown) {
		c.high[grain].Add(-1)
	}
	return err
}

func (c *client) fill() {
	parallel.Each(c.data.Grains, 64, func(k int) {
		if c.Failed() {
			return
		}
		if err := c.add(k); err != nil {
			c.Error(err)
		}
	})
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
		return c.add(rand.IntN(c.data.Grains))
	}
	_, err := c.node.Request(fmt.Sprint(rand.IntN(16)), "probe", timestamppb.Now())
	return err
}

// takeLongestTell returns the longest delay of a probe since the last call.
func (c *client) takeLongestTell() time.Duration {
	reply, err := c.node.Request("sink", "probe", &emptypb.Empty{})
	c.check(err)
	return reply.(*durationpb.Duration).AsDuration()
}

// awaitCalm waits until the replicas are spread over all hosts and up to date, and no
// message waits.
func (c *client) awaitCalm() {
	c.Helper()
	waittest.Poller{Timeout: patience, Pause: 500 * time.Millisecond}.Retry(c, func() error {
		status := c.node.Provider.Status(c.Context())
		isCalm := len(status.Problems) == 0 && len(status.Partitions) > 0
		holders := map[string]bool{}
		for _, p := range status.Partitions {
			for _, address := range p.Copies {
				holders[address] = true
			}
			isCalm = isCalm && p.Bytes > 0 && p.Waiting == 0 &&
				fmt.Sprint(p.Copies) == fmt.Sprint(p.Wanted)
		}
		if len(c.Running()) < len(c.Hosts) {
			c.Fatalf("only %v still run: %+v", c.Running(), status)
		}
		if !isCalm || len(holders) != len(c.Hosts) {
			return fmt.Errorf("the cluster is not calm: %+v", status)
		}
		return nil
	})
	c.ask("status", "--all", "--wait")
}

func (c *client) wakeAll() {
	for first := 0; first < c.data.Grains; first += wakeBatch {
		_, err := c.node.Request(fmt.Sprint(first), "waker", wrapperspb.Int64(1),
			cluster.WithTimeout(5*time.Minute))
		c.check(err)
	}
	for k := range c.data.Grains {
		c.low[k].Add(1)
		c.high[k].Add(1)
	}
}

// audit reads all records.
func (c *client) audit() {
	found := 0
	for g, err := range raftcluster.Grains[record](c.Context(), c.node.Provider, "record") {
		c.check(err)
		k, _ := strconv.Atoi(g.Identity)
		low, high := c.low[k].Load(), c.high[k].Load()
		isDataRight := bytes.Equal(g.State.Data, c.data.dataOf(g.Identity))
		if found++; g.State.Count < low || g.State.Count > high || !isDataRight {
			c.Fatalf("record %d has the count %d, want %d to %d; its data is right: %t",
				k, g.State.Count, low, high, isDataRight)
		}
	}
	if found != c.data.Grains {
		c.Errorf("got %d records, want %d", found, c.data.Grains)
	}
}
