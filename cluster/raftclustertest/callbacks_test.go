package raftclustertest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/raftactortest"
)

type sum = raftactor.Value[int64, int64, int64]

// besideAValue returns a program whose grains of the kind "user" can use a value.
func besideAValue(
	durable []string, grain func(*sum) actor.Actor,
) raftactortest.Program[*cluster.Cluster] {
	return withKindBesideAValue(durable, func(v *sum) *cluster.Kind {
		users := actor.PropsFromProducer(func() actor.Actor { return grain(v) })
		return cluster.NewKind("user", users)
	})
}

func withKindBesideAValue(
	durable []string, kind func(*sum) *cluster.Kind,
) raftactortest.Program[*cluster.Cluster] {
	return func(
		_ context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		v, err := raftactor.Open(system, "sum", o, func(total *int64, n int64) (int64, error) {
			*total += n
			return *total, nil
		})
		if err != nil {
			return nil, err
		}
		options := raftcluster.Options{Raft: o, Durable: durable, Partitions: 1}
		provider, err := raftcluster.New(options)
		if err != nil {
			return nil, err
		}
		c := cluster.New(system, cluster.Configure("shop", nil, nil, remote.Configure("", 0),
			cluster.WithKinds(kind(v)), provider.Configure))
		return c, raftclustertest.Start(c)
	}
}

// A sumUser is a durable grain that passes a number on to a value, and adds to its own state
// whenever the value calls it back.
type sumUser struct {
	sum   *sum
	state struct{ Total int64 }
}

func (u *sumUser) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &u.state)
	case *wrapperspb.Int64Value:
		u.sum.Subscribe(ctx)
		u.sum.AskRead(ctx, func(*int64, error) { u.state.Total++ })
		u.sum.Ask(ctx, m.Value, func(int64, error) {
			u.state.Total += 10
			raftcluster.Remind(ctx, "later", time.Hour, &emptypb.Empty{}) // it needs a turn
		})
		ctx.Respond(m)
	case *raftactor.Applied[int64, int64]:
		u.state.Total += m.Result
	case *wrapperspb.StringValue:
		ctx.Respond(wrapperspb.Int64(u.state.Total))
	}
}

func TestTheCallbacksAndEventsOfAValueAreTurnsOfADurableGrain(t *testing.T) {
	t.Parallel()
	program := besideAValue([]string{"user"}, func(v *sum) actor.Actor { return &sumUser{sum: v} })
	raftactortest.Run(t, 1, program, func(t *testing.T, f *fleet) {
		p := f.Process(1)
		if _, err := p.App().Request("ann", "user", wrapperspb.Int64(100)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		p.Stop()
		p.Start()
		f.AwaitReady()
		reply, err := p.App().Request("ann", "user", wrapperspb.String("total"))
		if got, _ := reply.(*wrapperspb.Int64Value); got.GetValue() != 111 {
			t.Errorf("got %v and %v after a restart, want 111", reply, err)
		}
	})
}

func TestNoCallbackOfAValueStartsInAGrainWhoseLeaseHasEnded(t *testing.T) {
	t.Parallel()
	program := besideAValue(nil, func(v *sum) actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(*emptypb.Empty); ok {
				v.Ask(ctx, 1, func(int64, error) { t.Error("got a callback without a lease") })
				ctx.Respond(m)
				time.Sleep(10 * time.Second) // the result arrives, and the lease ends
			}
		})
	})
	raftactortest.Run(t, 3, program, func(t *testing.T, f *fleet) {
		if _, err := f.Process(1).App().Request("ann", "user", &emptypb.Empty{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for _, p := range f.Processes() {
			p.Cut()
		}
		time.Sleep(15 * time.Second)
	})
}

func TestACallOfAPoisonedGrainReachesItsNextActivation(t *testing.T) {
	t.Parallel()
	program := besideAValue(nil, func(v *sum) actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *wrapperspb.Int64Value:
				ctx.Respond(ctx.Self())
				time.Sleep(time.Second) // the pill and the next call arrive
				v.Ask(ctx, m.Value, func(int64, error) {})
			case *emptypb.Empty:
				ctx.Respond(m)
			}
		})
	})
	raftactortest.Run(t, 1, program, func(t *testing.T, f *fleet) {
		c := f.Process(1).App()
		reply, err := c.Request("ann", "user", wrapperspb.Int64(1))
		if err != nil {
			t.Fatal(err)
		}
		stopped := make(chan error)
		go func() { stopped <- raftactor.Poison(t.Context(), c.ActorSystem, reply.(*actor.PID)) }()
		time.Sleep(time.Millisecond)
		_, err = c.Request("ann", "user", &emptypb.Empty{})
		if err := errors.Join(err, <-stopped); err != nil {
			t.Error(err)
		}
	})
}
