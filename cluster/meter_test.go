package raftcluster

import (
	"fmt"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"go.opentelemetry.io/otel/attribute"
	sdk "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// collect returns the values of gauges and counters, and the counts of histograms. The keys are the
// names, with the kind or the state.
func collect(t *testing.T, reader sdk.Reader) map[string]int64 {
	var all metricdata.ResourceMetrics
	if err := reader.Collect(t.Context(), &all); err != nil {
		t.Fatal(err)
	}
	values := map[string]int64{}
	add := func(name string, attributes attribute.Set, value int64) {
		for _, key := range []attribute.Key{"kind", "clusterkind", "state"} {
			if v, ok := attributes.Value(key); ok {
				name += " " + v.AsString()
			}
		}
		values[name] += value
	}
	for _, scope := range all.ScopeMetrics {
		for _, m := range scope.Metrics {
			var points []metricdata.DataPoint[int64]
			switch data := m.Data.(type) {
			case metricdata.Gauge[int64]:
				points = data.DataPoints
			case metricdata.Sum[int64]:
				points = data.DataPoints
			case metricdata.Gauge[float64]:
				for _, p := range data.DataPoints {
					add(m.Name, p.Attributes, int64(math.Round(p.Value)))
				}
			case metricdata.Histogram[float64]:
				for _, p := range data.DataPoints {
					add(m.Name, p.Attributes, int64(p.Count))
				}
			}
			for _, p := range points {
				add(m.Name, p.Attributes, p.Value)
			}
		}
	}
	return values
}

func TestLeasesShardsMovesAndGrainsHaveMetrics(t *testing.T) {
	guide, err := os.ReadFile("../docs/grains/operating.md")
	if err != nil {
		t.Fatal(err)
	}
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		reader, proceed := sdk.NewManualReader(), make(chan struct{})
		defer close(proceed)
		kind := newKind(func(_ actor.Context, text string) bool {
			if text == "hang" {
				<-proceed
			}
			return true
		})
		options, system := founders(t, 1, 0), w.System()
		system.Config.MetricsProvider = sdk.NewMeterProvider(sdk.WithReader(reader))
		n := configureIn(t, system, options[0], cluster.WithKinds(kind))
		n.startSimulated(t, true)
		settle(t, n)
		n.provider.activator.NewestLease().End()
		settle(t, n)
		settle(t, n, start(t, joiner(t, options[0]), kind))
		_, _ = n.ask(n.grain(), "hang", cluster.WithTimeout(defaultDrainTimeout+time.Second))
		got := collect(t, reader)
		for name, want := range map[string]int64{
			"lease.held": 1, "lease.lost": 1, "leases held": 2, "leases suspected": 0,
			"shards": roster.ShardCount, "shards.moving k": 0, "shards.unowned k": 0,
			"move.duration k": roster.ShardCount / 2,
			"grains k":        1, "grains.stuck k": 1, "grains.failing k": 0,
			"problems": 2, // the other one is LONE_FOUNDER
		} {
			name = "raftactor.cluster." + name
			if value, ok := got[name]; !ok || value != want {
				t.Errorf("%s: got %d, %t, want %d", name, value, ok, want)
			}
			if name, _, _ = strings.Cut(name, " "); !strings.Contains(string(guide), "`"+name+"`") {
				t.Errorf("the guide lacks %s", name)
			}
		}
	})
}

// Proto.Actor makes the provider a global one, so this test runs alone.
func TestProtoClusterHasItsOwnMetrics(t *testing.T) {
	if _, ok := reflect.TypeFor[*cluster.Cluster]().MethodByName("Metrics"); !ok {
		t.Skip("this version of Proto.Actor has none")
	}
	reader := sdk.NewManualReader()
	system := actor.NewActorSystem(withoutLogs(),
		actor.WithMetricProviders(sdk.NewMeterProvider(sdk.WithReader(reader))),
		func(c *actor.Config) { reflect.ValueOf(c).Elem().FieldByName("MetricsEnabled").SetBool(true) })
	n := configureIn(t, system, founders(t, 1, patience)[0], cluster.WithKinds(newKind(nil)))
	n.StartMember()
	settle(t, n)
	n.token(t, "ann")
	n.token(t, "ann")
	n.Get("bob", "k")
	waittest.Retry(t, func() error {
		got := collect(t, reader)
		for name, want := range map[string]int64{
			"virtualactors": 2, "members_count": 1, "virtualactor_spawn_duration k": 2,
			"virtualactor_requestasync_duration k": 2, "resolve_pid_duration k": 1,
		} {
			if value := got["protocluster_"+name]; value != want {
				return fmt.Errorf("%s: got %d, want %d", name, value, want)
			}
		}
		return nil
	})
}

// Other tests may set the global provider, so this one runs alone.
func TestMembersAndClientsRefuseTheLeakOfMetrics(t *testing.T) {
	if _, ok := reflect.TypeFor[actor.Config]().FieldByName("MetricsEnabled"); ok {
		t.Skip("this version of Proto.Actor has no leak")
	}
	if !proctest.IsAlone(t) {
		return
	}
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member := founders(t, 1, 0)[0]
		client := Options{Raft: raftactor.Options{Join: addressOf(member), Insecure: true}}
		for k, o := range []Options{member, client} {
			p := w.Process()
			p.Restart(actor.WithMetricProviders(sdk.NewMeterProvider()))
			n := configureIn(t, p.System, o)
			n.attachSimulated(t)
			err := n.provider.start(n.Cluster, k == 0)
			if err == nil || !strings.Contains(err.Error(), "otel.SetMeterProvider") {
				t.Errorf("process %d: got %v, want the remedy", k, err)
			}
		}
	})
}
