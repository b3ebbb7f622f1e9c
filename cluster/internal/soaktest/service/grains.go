package service

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
)

const (
	visitKind   = "visit"
	orderKind   = "order"
	counterKind = "counter"

	// lifetime is the idle timeout of a visit, and the time after which an order deletes itself.
	lifetime = time.Second
)

func kinds(l *ledger) map[string]actor.Producer {
	return map[string]actor.Producer{
		visitKind:   func() actor.Actor { return &visit{ledger: l} },
		orderKind:   func() actor.Actor { return new(order) },
		counterKind: func() actor.Actor { return new(counter) },
	}
}

func (s *service) visit(_ context.Context, counter string) error {
	reply, err := s.cluster.Request(rand.Text(), visitKind, wrapperspb.String(counter))
	if failure, ok := reply.(*wrapperspb.StringValue); ok {
		return fmt.Errorf("proposing in a grain: %s", failure.Value)
	}
	return err
}

func (s *service) order(_ context.Context, counter string) error {
	_, err := s.cluster.Request(rand.Text(), orderKind, wrapperspb.String(counter))
	return err
}

func (s *service) readCounterGrain(_ context.Context, counter string) (int64, error) {
	reply, err := s.cluster.Request(counter, counterKind, &emptypb.Empty{})
	if err != nil {
		return 0, err
	}
	return reply.(*wrapperspb.Int64Value).Value, nil
}

// A visit is an ordinary grain that increments a counter of the ledger. It replies with the count,
// or with the text of an error.
type visit struct {
	ledger *ledger
	_      ballast
}

func (v *visit) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		ctx.SetReceiveTimeout(lifetime)
	case *wrapperspb.StringValue:
		proposing, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if n, err := v.ledger.Propose(proposing, m.Value); err != nil {
			ctx.Respond(wrapperspb.String(err.Error()))
		} else {
			ctx.Respond(wrapperspb.Int64(n))
		}
	case *actor.ReceiveTimeout:
		ctx.Poison(ctx.Self())
	}
}

// An order is a durable grain that increments a [counter], and deletes itself at a reminder.
type order struct {
	counter string
	_       ballast
}

func (o *order) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &o.counter)
	case *wrapperspb.StringValue:
		o.counter = m.Value
		raftcluster.Tell(ctx, counterKind, o.counter, wrapperspb.Int64(1))
		raftcluster.Remind(ctx, "expire", lifetime, &emptypb.Empty{})
		ctx.Respond(&emptypb.Empty{})
	case *emptypb.Empty:
		raftcluster.Delete(ctx)
	}
}

// A counter is a durable grain that lives for the whole run.
type counter struct{ count int64 }

func (c *counter) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &c.count)
	case *wrapperspb.Int64Value:
		c.count += m.Value
	case *emptypb.Empty:
		ctx.Respond(wrapperspb.Int64(c.count))
	}
}
