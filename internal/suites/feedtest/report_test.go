package feedtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"example.com/raftactor/internal/harness/simtest"
)

func TestVerifyDescribesASoundAndADamagedHistory(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, f *fleet) {
		f.propose(300, 1000)
		f.snapshot(0)
		f.stop(0)
		dir := f.processes[0].Options.Dir
		paths, bytes := f.files(0)
		out := strings.Join(strings.Fields(f.ctl("wal", "verify", dir)), " ")
		want := fmt.Sprintf("holes=0 files=%d size=%d", len(paths), bytes)
		if !strings.Contains(out, want) || strings.Contains(out, "corrupted") {
			t.Errorf("got %s, want %s", out, want)
		}
		corrupt(t, paths[1], 1000)
		out = f.ctl("wal", "verify", dir) // succeeds, because the store needs no repair
		for _, want := range []string{"holes=1", filepath.Base(paths[1]), "needs no repair"} {
			if !strings.Contains(out, want) {
				t.Errorf("got %s, want %s", out, want)
			}
		}
	})
}

func TestTheStatusAndTheMetricsShowTheSizeAndTheOldestCommand(t *testing.T) {
	reader := metric.NewManualReader()
	prepare := func(p *simtest.Process) {
		onSmallVolume(p)
		otel.SetMeterProvider(noop.NewMeterProvider())
		p.Restart(actor.WithMetricProviders(metric.NewMeterProvider(metric.WithReader(reader))))
	}
	run(t, 1, prepare, func(t *testing.T, f *fleet) {
		timeAt := map[uint64]time.Time{}
		v, cursor, oldest := f.members[0], "", uint64(0)
		for round := range 4 { // the last rounds exceed the budget
			f.write(1)
			for r, err := range v.Follow(f.within(time.Minute), cursor) {
				check(t, err)
				if timeAt[r.Index], cursor = r.Time, r.Cursor; r.Result == 1 {
					oldest = r.Index
				} else if r.Result == f.sent {
					break
				}
			}
			f.snapshot(0)
			time.Sleep(10 * time.Second)
			s := must(v.Status(f.within(time.Minute)))(t)
			paths, bytes := f.files(0)
			first := timeAt[s.HistoryFirstIndex]
			isOldest := strings.Contains(paths[0], fmt.Sprintf("-%016x-", s.HistoryFirstIndex))
			if !isOldest || round == 0 && s.HistoryFirstIndex != oldest ||
				round == 3 && s.HistoryFirstIndex == oldest ||
				s.HistoryFirstUnixMs != first.UnixMilli() {
				t.Errorf("got the index %d at %d, want the first command of %s",
					s.HistoryFirstIndex, s.HistoryFirstUnixMs, paths[0])
			}
			size := gauge(t, reader, "raftactor.history.size")
			if s.HistoryBytes != size || size < bytes || size > bytes+64<<10 {
				t.Errorf("got %d bytes, and the metric %d, want %d", s.HistoryBytes, size, bytes)
			}
			age := time.Duration(gauge(t, reader, "raftactor.history.age")) * time.Millisecond
			if want := time.Since(first); (age - want).Abs() > 2*time.Second {
				t.Errorf("got the age %v, want %v", age, want)
			}
			want := fmt.Sprintf("history for subscribers: %.1f MiB from index %d at %s (1)\n",
				float64(size)/(1<<20), s.HistoryFirstIndex, first.UTC().Format(time.RFC3339))
			out := f.ctl("status", "--insecure", "--at", f.processes[0].Address)
			if !strings.Contains(out, want) {
				t.Errorf("got %s, want %s", out, want)
			}
		}
	})
}

// gauge returns the value of an instrument with one series.
func gauge(t *testing.T, reader metric.Reader, name string) int64 {
	var all metricdata.ResourceMetrics
	check(t, reader.Collect(t.Context(), &all))
	for _, scope := range all.ScopeMetrics {
		for _, m := range scope.Metrics {
			gauge, _ := m.Data.(metricdata.Gauge[int64])
			sum, _ := m.Data.(metricdata.Sum[int64])
			if points := append(gauge.DataPoints,
				sum.DataPoints...); m.Name == name && len(points) == 1 {
				return points[0].Value
			}
		}
	}
	t.Fatalf("%s has no single series", name)
	return 0
}
