package remotetest

import (
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// The table in docs/reference/metrics.md has the name, kind and unit of each metric of the
// connections.
func TestTheTableOfMetricsIsTrue(t *testing.T) {
	authority, err := certs.NewAuthority()
	check(t, err)
	dir := t.TempDir()
	check(t, authority.WriteFiles(dir, "client", "raft://test"))
	tls, err := raftremote.LoadTLS(filepath.Join(dir, "client.crt"), filepath.Join(dir, "client.key"),
		filepath.Join(dir, "ca.crt"))
	check(t, err)
	reader := sdkmetric.NewManualReader()
	system := actor.NewActorSystem(actor.WithMetricProviders(sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))))
	r, err := raftremote.Start(system, raftremote.Config{TLS: tls})
	check(t, err)
	defer r.Stop(t.Context())
	// The queue of a connection is measured once there is one.
	to := actor.NewPID(proxytest.FreeAddress(t), raft.Name("g", 1))
	_, _ = system.Root.RequestFuture(to, &raft.GetStatus{}, time.Second).Result()

	var collected metricdata.ResourceMetrics
	check(t, reader.Collect(t.Context(), &collected))
	exported := map[string]string{}
	for _, scope := range collected.ScopeMetrics {
		for _, m := range scope.Metrics {
			exported[m.Name] = kindOf(t, m) + " in " + m.Unit
		}
	}
	text, err := os.ReadFile("../../../docs/reference/metrics.md")
	check(t, err)
	row := regexp.MustCompile(
		"(?m)^\\| `(raftactor\\.(?:link|tls)\\.[a-z]+)` \\| (.*?) \\| `(.*?)` \\|")
	documented := map[string]string{}
	for _, m := range row.FindAllStringSubmatch(string(text), -1) {
		documented[m[1]] = m[2] + " in " + m[3]
	}
	if !maps.Equal(documented, exported) {
		t.Errorf("documented %v\nexported   %v", documented, exported)
	}
}

func kindOf(t *testing.T, m metricdata.Metrics) string {
	switch data := m.Data.(type) {
	case metricdata.Sum[int64]:
		if data.IsMonotonic {
			return "counter"
		}
		return "up-down counter"
	case metricdata.Gauge[float64]:
		return "gauge"
	}
	t.Errorf("%s is a %T", m.Name, m.Data)
	return ""
}

func TestACertificateThatExpiresSoonIsReported(t *testing.T) {
	material := loadTLS(newCertificates(t).path("client"))
	leaf := material.Certificate.Leaf
	leaf.NotBefore = leaf.NotAfter.Add(-5 * 24 * time.Hour) // one day of five is left
	reader := sdkmetric.NewManualReader()
	provider := sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))
	var log proctest.Log
	r, err := raftremote.Start(actor.NewActorSystem(actor.WithMetricProviders(provider)),
		raftremote.Config{TLS: material, Logger: newTestLogger(&log)})
	check(t, err)
	defer r.Stop(t.Context())
	poller.Until(t, "the warning", func() bool {
		return strings.Contains(log.String(), "the TLS certificate expires at")
	})
	if hours := hoursOf(t, reader, "raftactor.tls.expiry"); hours != 24 {
		t.Errorf("the certificate expires in %v hours, want 24", hours)
	}
	if hours := hoursOf(t, reader, "raftactor.tls.lifetime"); hours != 5*24 {
		t.Errorf("got a lifetime of %v hours, want 120", hours)
	}
}

// The connections of a system end with its last group, and start again with the next one.
func TestTheMetricsOfACertificateReturnWithTheConnections(t *testing.T) {
	material := loadTLS(newCertificates(t).path("client"))
	reader := sdkmetric.NewManualReader()
	provider := sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))
	system := actor.NewActorSystem(actor.WithMetricProviders(provider))
	var log proctest.Log
	for range 2 {
		r, err := raftremote.Start(system,
			raftremote.Config{TLS: material, Logger: newTestLogger(&log)})
		check(t, err)
		poller.Until(t, "the metric", func() bool {
			return hoursOf(t, reader, "raftactor.tls.expiry") == 24
		})
		check(t, r.Stop(t.Context()))
		poller.Until(t, "the end of the metric", func() bool {
			return hoursOf(t, reader, "raftactor.tls.expiry") == 0
		})
	}
	if strings.Contains(log.String(), "expires") {
		t.Errorf("a new certificate of a day has a warning: %s", &log)
	}
}

// hoursOf returns a gauge of seconds in whole hours, or zero if it has no value.
func hoursOf(t *testing.T, reader sdkmetric.Reader, name string) float64 {
	var collected metricdata.ResourceMetrics
	check(t, reader.Collect(t.Context(), &collected))
	for _, scope := range collected.ScopeMetrics {
		for _, m := range scope.Metrics {
			if m.Name == name {
				return math.Round(m.Data.(metricdata.Gauge[float64]).DataPoints[0].Value / 3600)
			}
		}
	}
	return 0
}
