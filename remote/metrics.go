package raftremote

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/metric"
)

// meterTimeout is the time after which the start and the stop continue without the meter.
const meterTimeout = 100 * time.Millisecond

func awaitMeter(done <-chan struct{}) {
	select {
	case <-done:
	case <-time.After(meterTimeout):
	}
}

// exportMetrics exports the metrics until the Remote stops, if the actor system has a provider.
// The provider may block or panic, so it has a goroutine.
func (s *running) exportMetrics() {
	provider := s.system.Config.MetricsProvider
	if provider == nil {
		close(s.unregistered)
		return
	}
	registered := make(chan struct{})
	go func() {
		defer close(s.unregistered)
		defer func() {
			if reason := recover(); reason != nil {
				s.logger.Error("the meter panicked", "panic", reason)
			}
		}()
		unregister := s.registerMetrics(provider.Meter("example.com/raftactor"))
		close(registered)
		<-s.stopped
		if unregister != nil {
			_ = unregister()
		}
	}()
	awaitMeter(registered)
}

// registerMetrics returns how to remove the metrics, or nil.
func (s *running) registerMetrics(meter metric.Meter) func() error {
	unregister, err := s.metrics.Export(meter, s.transport)
	if err == nil && s.cfg.TLS != nil {
		_, err = meter.Float64ObservableGauge("raftactor.tls.expiry", metric.WithUnit("s"),
			metric.WithDescription("Time until the TLS certificate expires."),
			metric.WithFloat64Callback(func(_ context.Context, o metric.Float64Observer) error {
				if s.isRunning() {
					end := s.expiring.Load().NotAfter
					o.Observe(time.Until(end).Seconds())
				}
				return nil
			}))
	}
	if err != nil {
		s.logger.Warn("cannot export metrics", "error", err)
	}
	return unregister
}
