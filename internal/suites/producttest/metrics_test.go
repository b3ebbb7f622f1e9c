package producttest

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// withMetrics restarts a process with a meter provider. The result returns the values of a gauge or
// a sum by their attributes, as in "group=sum,member=1".
func withMetrics(
	t *testing.T, p *simtest.Process, options ...metric.Option,
) func(instrument string) map[string]int64 {
	reader := metric.NewManualReader()
	provider := metric.NewMeterProvider(append(options, metric.WithReader(reader))...)
	otel.SetMeterProvider(noop.NewMeterProvider())
	p.Restart(actor.WithMetricProviders(provider))
	return func(instrument string) map[string]int64 {
		var all metricdata.ResourceMetrics
		must(t, reader.Collect(t.Context(), &all))
		values := map[string]int64{}
		for _, scope := range all.ScopeMetrics {
			for _, m := range scope.Metrics {
				if m.Name != instrument {
					continue
				}
				gauge, _ := m.Data.(metricdata.Gauge[int64])
				sum, _ := m.Data.(metricdata.Sum[int64])
				for _, point := range append(gauge.DataPoints, sum.DataPoints...) {
					series := point.Attributes.Encoded(attribute.DefaultEncoder())
					if _, exists := values[series]; exists {
						t.Errorf("%s{%s} is in two scopes, which can fail a scrape", m.Name, series)
					}
					values[series] = point.Value
				}
			}
		}
		return values
	}
}

func TestMetricsShowProblemsAndSpareVoters(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		metrics := withMetrics(t, p[0])
		members := openSum(t, p...)
		expect := func(instrument string, want map[string]int64) {
			t.Helper()
			time.Sleep(5 * time.Second)
			if got := metrics(instrument); !maps.Equal(got, want) {
				t.Errorf("%s: got %v, want %v", instrument, got, want)
			}
		}
		expect("raftactor.problem", nil)
		expect("raftactor.voters.spare", map[string]int64{"group=sum,member=1": 1})
		must(t, members[2].Close(patient(t)))
		expect("raftactor.voters.spare", map[string]int64{"group=sum,member=1": 0})
		expect("raftactor.problem", map[string]int64{"group=sum,kind=VOTER_SILENT,member=1": 1})
		must(t, members[1].Close(patient(t)))
		expect("raftactor.problem", map[string]int64{"group=sum,kind=NO_LEADER,member=1": 1})
	})
}

func TestAFailedMemberHasMetricsUntilItIsGivenUp(t *testing.T) {
	panics := func(*int, int) (int, error) { panic("poison") }
	for name, giveUp := range map[string]func(*testing.T, *simtest.Process, *sumValue){
		"closed":  func(t *testing.T, _ *simtest.Process, v *sumValue) { v.Close(patient(t)) },
		"deleted": func(t *testing.T, _ *simtest.Process, v *sumValue) { must(t, v.Delete(patient(t))) },
		"opened again": func(t *testing.T, p *simtest.Process, _ *sumValue) {
			add(t, closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp)), 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Founder()
				metrics := withMetrics(t, p)
				v := closing(t)(raftactor.Open(p.System, "sum", p.Options, panics))
				v.Propose(patient(t), 1)
				time.Sleep(time.Minute)
				want := map[string]int64{"group=sum,kind=STOPPED,member=1": 1}
				problems, roles := metrics("raftactor.problem"), metrics("raftactor.role")
				if !maps.Equal(problems, want) || len(roles) != 1 || roles["group=sum,member=1"] != 0 {
					t.Errorf("got the problems %v and the roles %v, want %v and 0", problems, roles, want)
				}
				giveUp(t, p, v)
				time.Sleep(time.Second)
				if got := metrics("raftactor.problem"); len(got) > 0 {
					t.Errorf("afterwards: got %v", got)
				}
			})
		})
	}
}

// The SDK's limit is lowered, so that few groups reach it.
func TestNoSeriesOfManyGroupsIsLost(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const groups = 260
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		metrics := withMetrics(t, p, metric.WithCardinalityLimit(1100))
		for k := range groups {
			closing(t)(raftactor.Open(p.System, fmt.Sprint("g", k), raftactor.Options{}, addUp))
		}
		time.Sleep(time.Second)
		if got := metrics("raftactor.queue.bytes"); len(got) != 5*groups {
			t.Errorf("got %d series, want %d", len(got), 5*groups)
		}
	})
}

// An exporter that omits the labels of scopes fails the whole scrape at a series that is in two.
func TestNoSeriesOfManyGroupsIsInTwoScopes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const scopeSize, limit = 200, 210
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		metrics := withMetrics(t, p, metric.WithCardinalityLimit(limit))
		open := func(name string, count int) (values []*sumValue) {
			for k := range count {
				v, err := raftactor.Open(p.System, fmt.Sprint(name, k), raftactor.Options{}, addUp)
				values = append(values, closing(t)(v, err))
			}
			time.Sleep(time.Second)
			return values
		}
		closeAll := func(values []*sumValue) {
			for _, v := range values {
				must(t, v.Close(patient(t)))
			}
			time.Sleep(time.Second)
		}
		expect := func(instrument string, want int) {
			t.Helper()
			if got := len(metrics(instrument)); got != want {
				t.Errorf("%s: got %d series, want %d", instrument, got, want)
			}
		}
		early := open("early", 20)
		open("filler", scopeSize-20)
		closeAll(early)
		open("successor", 20) // they fill the first scope again, and its counters overflow
		open("early", 20)
		expect("raftactor.role", scopeSize+20)
		expect("raftactor.leader.changes", limit)

		for round := range 3 { // more names than the second scope could keep
			closeAll(open(fmt.Sprint("guest", round, "-"), 80))
		}
		expect("raftactor.leader.changes", limit+scopeSize)
	})
}
