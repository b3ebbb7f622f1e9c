package raftclustertest_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

type order struct {
	id     string
	isPaid bool
}

type cashier struct {
	service *paymentService
}

func (o *order) place(ctx actor.Context, total int64) {
	key := rand.Text()
	raftcluster.Tell(ctx, "Cashier", key, &bank.Payment{To: o.id, Amount: total})
}

func (c *cashier) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, new(struct{}))
	case *bank.Payment:
		key := cluster.GetClusterIdentity(ctx).Identity
		if err := c.service.Charge(key, m.Amount); err != nil {
			panic(err) // the message is tried again
		}
		raftcluster.Tell(ctx, "Order", m.To, &bank.Money{Amount: m.Amount})
		raftcluster.Delete(ctx)
	}
}

func (o *order) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		o.id = cluster.GetClusterIdentity(ctx).Identity
		raftcluster.Keep(ctx, &o.isPaid)
	case *bank.Money:
		o.isPaid = true
	case *wrapperspb.StringValue:
		if m.Value == "place" {
			o.place(ctx, 30)
		}
		ctx.Respond(wrapperspb.Bool(o.isPaid))
	}
}

// A paymentService is outside the cluster, and counts the requests for each key.
type paymentService struct {
	duration   time.Duration
	failsFirst bool

	mu       sync.Mutex
	requests map[string]int // guarded by mu
	repeated int            // guarded by mu
}

func (s *paymentService) Charge(key string, _ int64) error {
	defer time.Sleep(s.duration)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests[key]++
	if s.requests[key] > 1 {
		s.repeated++
	} else if s.failsFirst {
		return errors.New("unavailable")
	}
	return nil
}

func (s *paymentService) shop() raftactortest.Program[*cluster.Cluster] {
	s.requests = map[string]int{}
	return raftclustertest.Durable(
		cluster.NewKind("Order", actor.PropsFromProducer(func() actor.Actor { return &order{} })),
		cluster.NewKind("Cashier", actor.PropsFromProducer(func() actor.Actor {
			return &cashier{service: s}
		})))
}

func TestAnOrderAnswersWhileItsCashierWaitsForAService(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const orders = 60
	for name, c := range map[string]struct {
		service *paymentService
		repeats bool
	}{
		"below DrainTimeout": {&paymentService{duration: 8 * time.Second}, false},
		"above DrainTimeout": {&paymentService{duration: 12 * time.Second}, true},
		"a failure":          {&paymentService{duration: time.Second, failsFirst: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			raftactortest.Run(t, 3, c.service.shop(), func(t *testing.T, f *fleet) {
				callAll := func(text string, isPaid bool) {
					t.Helper()
					for k := range orders {
						reply, err := f.Process(1).App().Request(fmt.Sprint(k), "Order",
							wrapperspb.String(text), cluster.WithTimeout(time.Second))
						got, _ := reply.(*wrapperspb.BoolValue)
						if err != nil || got.Value != isPaid {
							t.Fatalf("%s %d: got %v and %v, want %t", text, k, reply, err, isPaid)
						}
					}
				}
				time.Sleep(15 * time.Second) // the leaders spread
				callAll("place", false)
				time.Sleep(100 * time.Millisecond)
				callAll("status", false)
				for _, p := range f.Processes() {
					p.Stop()
					p.Start()
					f.AwaitReady()
				}
				time.Sleep(time.Minute)
				callAll("status", true)
			})
			if s := c.service; len(s.requests) != orders || (s.repeated > 0) != c.repeats {
				t.Errorf("got %d keys and %d repetitions for %d orders", len(s.requests),
					s.repeated, orders)
			}
		})
	}
}
