package raftclustertest_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// The tests of this file share the generated factory, so they do not run in parallel.

// A stubAccount shows its version as its balance. Its functions may be nil.
type stubAccount struct {
	bank.Account
	version       int64
	init, receive func(cluster.GrainContext)
}

func (a *stubAccount) Init(ctx cluster.GrainContext) {
	if a.init != nil {
		a.init(ctx)
	}
}

func (a *stubAccount) ReceiveDefault(ctx cluster.GrainContext) {
	if a.receive != nil {
		a.receive(ctx)
	}
}

func (*stubAccount) Terminate(cluster.GrainContext) {}

func (a *stubAccount) Show(*bank.Nothing, cluster.GrainContext) (*bank.Statement, error) {
	return &bank.Statement{Balance: a.version}, nil
}

func keepNothing(ctx cluster.GrainContext) { raftcluster.Keep(ctx, new(struct{})) }

func versionOf(t *testing.T, f *fleet, grain string) int64 {
	t.Helper()
	statement, err := bank.GetAccountGrainClient(f.Process(1).App(), grain).Show(&bank.Nothing{})
	if err != nil {
		t.Fatal(err)
	}
	return statement.Balance
}

func TestEachProcessRunsItsOwnVersionOfAGeneratedGrain(t *testing.T) {
	sampletest.SkipIfQuick(t)
	old := bankWith(func() bank.Account { return &stubAccount{version: 1, init: keepNothing} })
	next := bankWith(func() bank.Account { return &stubAccount{version: 2, init: keepNothing} })
	raftactortest.Run(t, 2, old, func(t *testing.T, f *fleet) {
		expectVersions := func(want string) {
			t.Helper()
			seen := map[int64]bool{}
			for k := range 50 {
				seen[versionOf(t, f, fmt.Sprint(k))] = true
			}
			if got := fmt.Sprint(seen); got != want {
				t.Errorf("got the versions %s, want %s", got, want)
			}
		}
		expectVersions("map[1:true]")
		canary := f.Process(2)
		canary.Stop()
		canary.Install(next)
		canary.Start()
		f.AwaitReady()
		time.Sleep(15 * time.Second) // the leaders spread
		expectVersions("map[1:true 2:true]")
	})
}

func TestEventsKeepAGeneratedGrainActive(t *testing.T) {
	const idleTimeout, commands = 3 * time.Second, 10
	for _, durable := range [][]string{nil, {"Account"}} {
		var value *sum
		var events, starts atomic.Int64
		grain := &stubAccount{
			init: func(ctx cluster.GrainContext) {
				if starts.Add(1); durable != nil {
					keepNothing(ctx)
				}
				value.Subscribe(ctx)
			},
			receive: func(cluster.GrainContext) { events.Add(1) },
		}
		program := withKindBesideAValue(durable, func(v *sum) *cluster.Kind {
			value = v
			return bank.NewAccountKind(func() bank.Account { return grain }, idleTimeout)
		})
		raftactortest.Run(t, 1, program, func(t *testing.T, f *fleet) {
			versionOf(t, f, "ann")
			for range commands {
				time.Sleep(time.Second)
				if _, err := value.Propose(t.Context(), 1); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(2 * idleTimeout)
			if versionOf(t, f, "ann"); events.Load() != commands || starts.Load() != 2 {
				t.Errorf("durable kinds %q: got %d events and %d starts, want %d and 2",
					durable, events.Load(), starts.Load(), commands)
			}
		})
	}
}
