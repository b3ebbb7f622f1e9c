package producttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// hangTimeout is the time after which a test gives up.
const hangTimeout = time.Minute

type (
	sumValue   = raftactor.Value[int, int, int]
	sumApplied = raftactor.Applied[int, int]
)

var errNegative = errors.New("negative")

func addUp(total *int, n int) (int, error) {
	if n < 0 {
		return 0, errNegative
	}
	*total += n
	return *total, nil
}

// closing returns a function that checks the results of Open or Connect, and closes the value at the
// end of the test.
func closing(t *testing.T) func(*sumValue, error) *sumValue {
	return func(v *sumValue, err error) *sumValue {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { v.Close(context.Background()) })
		return v
	}
}

// forMemberAndClient runs a test with the value of a member, and with one of Connect.
func forMemberAndClient(t *testing.T, test func(*testing.T, *actor.ActorSystem, *sumValue)) {
	t.Run("member", func(t *testing.T) {
		simulate(t, func(t *testing.T) {
			system := newSystem(t)
			test(t, system, closing(t)(raftactor.Open(system, "sum", raftactor.Options{}, addUp)))
		})
	})
	t.Run("client", func(t *testing.T) {
		simulate(t, func(t *testing.T) {
			system, o := newSystem(t), reachable(t)
			address := o.Address
			closing(t)(raftactor.Open(newSystem(t), "sum", o, addUp))
			o = raftactor.Options{Insecure: true}
			test(t, system, closing(t)(raftactor.Connect(system, "sum", address, o, addUp)))
		})
	})
}

func addAll(t *testing.T, v *sumValue, numbers ...int) {
	t.Helper()
	for _, n := range numbers {
		if _, err := v.Propose(t.Context(), n); err != nil {
			t.Fatal(err)
		}
	}
}

// A probe is an actor that runs functions, and passes other messages to the test.
type probe struct {
	system *actor.ActorSystem
	pid    *actor.PID
	got    chan any
}

func newProbe(system *actor.ActorSystem, options ...actor.PropsOption) *probe {
	p := &probe{system: system, got: make(chan any, 1<<14)}
	p.pid = system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case actor.SystemMessage, actor.AutoReceiveMessage, *actor.Touch:
		case func(actor.Context):
			m(ctx)
		default:
			p.got <- m
		}
	}, options...))
	return p
}

// do runs f in a turn, and waits for it.
func (p *probe) do(f func(actor.Context)) {
	done := make(chan struct{})
	p.system.Root.Send(p.pid, func(ctx actor.Context) {
		defer close(done)
		f(ctx)
	})
	<-done
}

// nextOf returns the next message, which is an M.
func nextOf[M any](t *testing.T, got <-chan any) (m M) {
	t.Helper()
	select {
	case message := <-got:
		m, ok := message.(M)
		if !ok {
			t.Fatalf("got %T %+v, want %T", message, message, m)
		}
		return m
	case <-time.After(hangTimeout):
		t.Fatalf("got no %T", m)
		return m
	}
}

// expectTotals wants the next messages to have these results.
func (p *probe) expectTotals(t *testing.T, totals ...int) {
	t.Helper()
	for _, want := range totals {
		if got := nextOf[*sumApplied](t, p.got); got.Result != want {
			t.Fatalf("got %+v, want the total %d", got, want)
		}
	}
}
