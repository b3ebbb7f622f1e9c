package remotetest

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
)

// A faulty writer and provider of meters calls its function first.
type faulty struct {
	noop.MeterProvider
	fault func()
}

func (f faulty) Write(b []byte) (int, error) {
	f.fault()
	return len(b), nil
}

func (f faulty) Meter(name string, _ ...metric.MeterOption) metric.Meter {
	if name == "example.com/raftactor" {
		f.fault()
	}
	return noop.Meter{}
}

func TestNoLoggerHandlerOrMeterHoldsUpAMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, fault := range map[string]func(){
		"blocked": func() { <-t.Context().Done() },
		"panics":  func() { panic("a fault of the application") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSystem()
			s.Config.MetricsProvider = faulty{fault: fault}
			s.EventStream.Subscribe(func(event any) {
				if _, ok := event.(raftremote.PeerReachable); ok {
					fault()
				}
			})
			founders := "1=" + proxytest.FreeAddress(t) + ",2=" + proxytest.FreeAddress(t)
			one, err := raftactor.Open(s, "g", raftactor.Options{
				ID: 1, Founders: founders, Insecure: true, Dir: t.TempDir(),
				Logger: hclog.New(&hclog.LoggerOptions{Output: faulty{fault: fault}}),
			}, addTo)
			check(t, err)
			o := raftactor.Options{ID: 2, Founders: founders, Insecure: true, Dir: t.TempDir()}
			for range 2 {
				two := openSum(t, newSystem(), "g", o)
				increment(t, one)
				check(t, two.Close(patient(t)))
			}
			check(t, one.Close(patient(t)))
		})
	}
}
