package producttest

import (
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/sdk/metric"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/simtest"
)

const leakRemedy = "otel.SetMeterProvider"

// entrances are the ways in which a program begins to use the library in an actor system.
var entrances = map[string]func(*testing.T, *actor.ActorSystem, hclog.Logger){
	"Open": func(t *testing.T, system *actor.ActorSystem, logger hclog.Logger) {
		v, err := raftactor.Open(system, "sum", raftactor.Options{Logger: logger}, addUp)
		must(t, err)
		closeSums(t, v)
	},
	"Connect": func(t *testing.T, system *actor.ActorSystem, logger hclog.Logger) {
		o := raftactor.Options{Insecure: true, Logger: logger}
		v, err := raftactor.Connect(system, "sum", freeAddress(t), o, addUp)
		must(t, err)
		closeSums(t, v)
	},
	"Spawn": func(t *testing.T, system *actor.ActorSystem, logger hclog.Logger) {
		pid, err := raft.Spawn(system.Root, raft.Config{
			Group: "g", ID: 1, Members: []raft.Member{{ID: 1}}, Logger: logger,
			Store: raft.NewMemoryStore(), Transport: raft.NewMemoryTransport(),
		}, actortest.NewCounter)
		must(t, err)
		must(t, system.Root.StopFuture(pid).Wait())
	},
	"NewClientWithConfig": func(t *testing.T, system *actor.ActorSystem, logger hclog.Logger) {
		c, err := raft.NewClientWithConfig(system, raft.ClientConfig{
			Members: []*actor.PID{system.NewLocalPID(raft.Name("g", 1))}, Logger: logger,
		})
		must(t, err)
		c.Close()
	},
}

type bystander struct{ _ [64]byte }

func (*bystander) Receive(actor.Context) {}

// keepsStoppedActors reports whether an actor stays in memory after its stop.
func keepsStoppedActors(t *testing.T, system *actor.ActorSystem) bool {
	var stopped weak.Pointer[bystander]
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
		b := new(bystander)
		stopped = weak.Make(b)
		return b
	}))
	must(t, system.Root.StopFuture(pid).Wait())
	time.Sleep(time.Minute)
	runtime.GC()
	return stopped.Value() != nil
}

func newMeterProvider() *metric.MeterProvider {
	return metric.NewMeterProvider(metric.WithReader(metric.NewManualReader()))
}

// The test measures the leak, so it holds for each version of Proto.Actor.
func TestOnlyASystemThatKeepsStoppedActorsGetsAWarning(t *testing.T) {
	withProvider := func() []actor.ConfigOption {
		return []actor.ConfigOption{actor.WithMetricProviders(newMeterProvider())}
	}
	for name, setUp := range map[string]func() []actor.ConfigOption{
		"no metrics":         func() []actor.ConfigOption { return nil },
		"no global provider": withProvider,
		"as in the manual": func() []actor.ConfigOption {
			provider := newMeterProvider()
			otel.SetMeterProvider(provider)
			return []actor.ConfigOption{actor.WithMetricProviders(provider)}
		},
		"a global provider that discards": func() []actor.ConfigOption {
			otel.SetMeterProvider(noop.NewMeterProvider())
			return withProvider()
		},
		"the first global provider again": func() []actor.ConfigOption {
			first := otel.GetMeterProvider()
			otel.SetMeterProvider(noop.NewMeterProvider())
			otel.SetMeterProvider(first)
			return withProvider()
		},
	} {
		t.Run(name, func(t *testing.T) {
			if proctest.IsAlone(t) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					testLeakWarning(t, w, setUp())
				})
			}
		})
	}
}

func testLeakWarning(t *testing.T, w *simtest.World, options []actor.ConfigOption) {
	global := otel.GetMeterProvider()
	newSystem := func() *actor.ActorSystem {
		p := w.Process()
		p.Restart(options...)
		return p.System
	}
	var want int64
	if keepsStoppedActors(t, newSystem()) {
		want = 1
	}
	for name, enter := range entrances {
		var own proctest.Log
		system, others := newSystem(), countWarnings(w, leakRemedy)
		enter(t, system, hclog.New(&hclog.LoggerOptions{Output: &own}))
		time.Sleep(time.Second)
		enter(t, system, nil)
		time.Sleep(time.Second)
		if got := strings.Count(own.String(), leakRemedy); int64(got) != want || others.Load() > 0 {
			t.Errorf("%s: got %d records and %d in the system's log, want %d and none", name, got,
				others.Load(), want)
		}
	}
	warnings := countWarnings(w, leakRemedy)
	raft.NewClient(newSystem()).Close()
	time.Sleep(time.Second)
	if got := warnings.Load(); got != want {
		t.Errorf("NewClient: got %d records, want %d", got, want)
	}
	if otel.GetMeterProvider() != global {
		t.Error("the library has set the global provider")
	}
}
