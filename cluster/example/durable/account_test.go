package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/raftactortest"
)

const day = 24 * time.Hour

type fleet = raftactortest.Fleet[*cluster.Cluster]

// member is the program of serve, with the start of the test kit.
func member(
	_ context.Context, s *actor.ActorSystem, o raftactor.Options,
) (*cluster.Cluster, error) {
	c, _, err := newCluster(s, o)
	if err != nil {
		return nil, err
	}
	return c, raftclustertest.Start(c)
}

func show(t *testing.T, f *fleet, name string) *bank.Statement {
	t.Helper()
	statement, err := bank.GetAccountGrainClient(f.Process(1).App(), name).Show(&bank.Nothing{})
	if err != nil {
		t.Fatal(err)
	}
	return statement
}

func TestADelayedPaymentOutlastsAKill(t *testing.T) {
	raftactortest.Run(t, 1, raftclustertest.Durable(accountKind), func(t *testing.T, f *fleet) {
		ann := bank.GetAccountGrainClient(f.Process(1).App(), "ann")
		_, deposited := ann.Deposit(&bank.Money{Amount: 100})
		_, ordered := ann.Transfer(&bank.Payment{
			To: "bob", Amount: 30, DelayMs: (30 * day).Milliseconds(),
		})
		if err := errors.Join(deposited, ordered); err != nil {
			t.Fatal(err)
		}
		f.Process(1).Kill()
		f.Process(1).Start()
		f.Advance(30*day - time.Minute)
		if got := show(t, f, "bob").Balance; got != 0 {
			t.Errorf("bob has %d before the day, want 0", got)
		}
		f.Advance(2 * time.Minute)
		left, paid := show(t, f, "ann").Balance, show(t, f, "bob").Balance
		if left != 70 || paid != 30 {
			t.Errorf("ann has %d and bob %d, want 70 and 30", left, paid)
		}
	})
}

// Each call deposits 10, and has them paid to another account.
func TestEachPaymentIsMadeOnceUnderFaults(t *testing.T) {
	raftactortest.Explore(t, 1, func(t *testing.T) raftactortest.Scenario[*cluster.Cluster] {
		var deposits, payments outcomes
		work := func(_ context.Context, c *cluster.Cluster, random *rand.Rand) error {
			account := bank.GetAccountGrainClient(c, nameOf(random.IntN(accounts)))
			if _, err := account.Deposit(&bank.Money{Amount: 10}); deposits.count(err) != nil {
				return err
			}
			_, err := account.Transfer(&bank.Payment{To: nameOf(random.IntN(accounts)), Amount: 10})
			return payments.count(err)
		}
		check := func(f *fleet) {
			var total, paid int64
			for k := range accounts {
				statement := show(t, f, nameOf(k))
				total, paid = total+statement.Balance, paid+statement.Payments
			}
			deposits.expect(t, "deposits", total/10)
			payments.expect(t, "payments", paid)
		}
		return raftactortest.Scenario[*cluster.Cluster]{Program: member, Work: work, Check: check}
	})
}

// outcomes counts the calls that have had their effect, and those that may have had it.
type outcomes struct{ sure, unknown atomic.Int64 }

// count returns the error that it gets.
func (o *outcomes) count(err error) error {
	if err == nil {
		o.sure.Add(1)
	} else if errors.Is(err, raftcluster.ErrUnknown) {
		o.unknown.Add(1)
	}
	return err
}

func (o *outcomes) expect(t *testing.T, what string, got int64) {
	t.Helper()
	if sure, unknown := o.sure.Load(), o.unknown.Load(); got < sure || got > sure+unknown {
		t.Errorf("got %d %s, want %d and at most %d more", got, what, sure, unknown)
	}
}
