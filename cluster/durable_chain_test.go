package raftcluster

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// A checkout passes each order along a chain of calls. A chain has a word for each grain:
//
//   - step: a durable grain that waits for a service, and then calls the next grain.
//   - ordinary: the same in an ordinary grain.
//   - future, goroutine: a step that calls with RequestFuture, or from a new goroutine.
//   - shared, shared-ordinary: a grain that many orders use, and that needs no service.
//   - billing: a step that first calls an invoice in its own partition. The invoice gets the
//     replies of a child and of a goroutine after its turn, while the step is still running.
type checkout struct {
	serviceTime time.Duration
	// effects has the texts of all calls, as a witness outside the cluster.
	effects sync.Map
	// charges counts the replies that were sent to invoices.
	charges atomic.Int64

	mu       sync.Mutex
	failures []error // guarded by mu
}

func (c *checkout) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures = append(c.failures, err)
}

func (c *checkout) kinds() []*cluster.Kind {
	return []*cluster.Kind{
		kindWith("step", Keep[bool], c.onCall),
		kindWith("ordinary", func(actor.Context, *bool) {}, c.onCall),
		cluster.NewKind("invoice", actor.PropsFromProducer(c.newInvoice)),
	}
}

// call sends an order to the first grain of a chain.
func (c *checkout) call(from *cluster.Cluster, order, chain string, usesFuture bool) {
	text, kind := order+" "+chain, "step"
	number := crc32.ChecksumIEEE([]byte(text))
	word, _, _ := strings.Cut(chain, " ")
	if strings.HasPrefix(word, "shared") {
		number %= 5
	}
	if strings.HasSuffix(word, "ordinary") {
		kind = "ordinary"
	}
	identity, message := fmt.Sprint(number), wrapperspb.String(text)
	timeout := cluster.WithTimeout(callTimeout)
	var err error
	if usesFuture {
		future, sendErr := from.RequestFuture(identity, kind, message, timeout)
		if err = sendErr; err == nil {
			err = future.Wait()
		}
	} else {
		_, err = from.Request(identity, kind, message, timeout)
	}
	if err != nil {
		c.fail(fmt.Errorf("the call %q: %w", text, err))
	}
}

func (c *checkout) onCall(ctx actor.Context, hasRun *bool, text string) bool {
	if _, isRepeated := c.effects.LoadOrStore(text, true); isRepeated {
		c.fail(fmt.Errorf("the call %q has run twice", text))
	}
	*hasRun = true
	from := cluster.GetCluster(ctx.ActorSystem())
	order, chain, _ := strings.Cut(text, " ")
	switch word, rest, hasNext := strings.Cut(chain, " "); {
	case word == "billing":
		identity := cluster.GetClusterIdentity(ctx).Identity
		if _, err := from.Request(identity, "invoice", wrapperspb.String("")); err != nil {
			c.fail(err)
		}
		time.Sleep(c.serviceTime)
	case word == "goroutine":
		time.Sleep(c.serviceTime)
		var inner sync.WaitGroup
		inner.Go(func() { c.call(from, order, rest, false) })
		inner.Wait()
	case hasNext:
		if !strings.HasPrefix(word, "shared") {
			time.Sleep(c.serviceTime)
		}
		c.call(from, order, rest, word == "future")
	}
	return true
}

// newInvoice returns a grain whose state counts the replies to its PID.
func (c *checkout) newInvoice() actor.Actor {
	var replies int64
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			Keep(ctx, &replies)
		case answer:
			replies++
		case *wrapperspb.StringValue:
			invoice := ctx.Self()
			charge := func(from actor.SenderContext) {
				time.Sleep(c.serviceTime * 3 / 4)
				c.charges.Add(1)
				from.Send(invoice, answer{})
			}
			go charge(ctx.ActorSystem().Root)
			ctx.Spawn(actor.PropsFromFunc(func(child actor.Context) {
				if _, ok := child.Message().(*actor.Started); ok {
					charge(child)
				}
			}))
			ctx.Respond(m)
		}
	})
}

// startOrders begins an order after each pause. stop returns an error if a call has failed or run
// twice, or if a reply is lost.
func (c *checkout) startOrders(
	e *estate, pause time.Duration, caller *node, chains ...string,
) (stop func() error) {
	var orders sync.WaitGroup
	count := 0
	stopOrdering := e.repeatUntilStop(pause, func() {
		order, chain := fmt.Sprint(count), chains[count%len(chains)]
		count++
		orders.Go(func() { c.call(caller.Cluster, order, chain, false) })
	})
	return func() error {
		stopOrdering()
		orders.Wait()
		lost := c.charges.Load()
		for g, err := range Grains[int64](e.Context(), caller.provider, "invoice") {
			if err != nil {
				return err
			}
			lost -= *g.State
		}
		if lost != 0 {
			c.fail(fmt.Errorf("%d of %d replies are lost", lost, c.charges.Load()))
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		return errors.Join(c.failures[:min(len(c.failures), 5)]...)
	}
}

func TestARollingRestartLetsChainsOfCallsFinish(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, chain := range map[string]string{
		"three grains":            "step step step",
		"five grains":             "step step ordinary step step",
		"an ordinary grain":       "step ordinary step",
		"futures":                 "future future step",
		"goroutines":              "goroutine goroutine step",
		"a shared grain":          "step shared step",
		"a shared ordinary grain": "step shared-ordinary step",
		"replies of children":     "billing",
		"replies after a second":  "step step step step step billing",
	} {
		t.Run(name, func(t *testing.T) {
			simulateDurable(t, func(e *estate) {
				c := &checkout{serviceTime: 250 * time.Millisecond}
				kinds := append(c.kinds(), e.account.kind())
				e.deploy(release{[]string{"account", "step", "invoice"}, kinds}, e.machines...)
				time.Sleep(spreadTime)
				stop := c.startOrders(e, 30*time.Millisecond, e.client(), chain)
				time.Sleep(time.Second)
				for _, m := range e.machines {
					e.stop(m)
					e.start(m)
					e.awaitReady(m)
					time.Sleep(spreadTime)
				}
				if err := stop(); err != nil {
					e.Error(err)
				}
			})
		})
	}
}

// The first step of one partition must not keep the second step of the others from ending.
func TestASlowReminderHoldsUpNoCallBesideBusyOrdinaryGrains(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	options := Options{Durable: durableOptions.Durable, Partitions: 8}
	simulateWith(t, 3, options, func(e *estate) {
		forward := func(ctx actor.Context, _ *bool, script string) bool {
			_, err := cluster.GetCluster(ctx.ActorSystem()).Request(
				cluster.GetClusterIdentity(ctx).Identity, "account", wrapperspb.String(script))
			return err == nil
		}
		gateway := kindWith("gateway", func(actor.Context, *bool) {}, forward)
		kinds := []*cluster.Kind{e.account.kind(), gateway}
		e.deploy(release{options.Durable, kinds}, e.machines...)
		e.growTo(4)
		time.Sleep(spreadTime)
		time.Sleep(spreadTime)
		leader, client, count := e.leaderOf("ann"), e.client(), 0
		var calls sync.WaitGroup
		var failed atomic.Int64
		stopCalls := e.repeatUntilStop(8*time.Millisecond, func() {
			identity := fmt.Sprint(crc32.ChecksumIEEE(fmt.Append(nil, count)))
			count++
			calls.Go(func() {
				_, err := client.Request(identity, "gateway", wrapperspb.String("sleep 1500ms"),
					cluster.WithTimeout(callTimeout))
				if err != nil {
					failed.Add(1)
				}
			})
		})
		e.call("ann", "after 0s r sleep 9s")
		time.Sleep(time.Second)
		e.stop(leader)
		stopCalls()
		if calls.Wait(); failed.Load() > 0 {
			e.Errorf("%d of %d calls have failed", failed.Load(), count)
		}
	})
}
