package raftremote

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/metric"
)

// exportMetrics registers the metrics, if the actor system has a provider.
func (s *running) exportMetrics() {
	provider := s.system.Config.MetricsProvider
	if provider == nil {
		return
	}
	meter := provider.Meter("example.com/raftactor")
	unregister, err := s.metrics.Export(meter, s.transport)
	s.unregister = unregister
	if err == nil && s.cfg.TLS != nil {
		_, err = meter.Float64ObservableGauge("raftactor.tls.expiry", metric.WithUnit("s"),
			metric.WithDescription("Time until the TLS certificate expires."),
			metric.WithFloat64Callback(func(_ context.Context, o metric.Float64Observer) error {
				if s.isRunning() {
					end, _ := s.cfg.TLS.current().expiry()
					o.Observe(time.Until(end).Seconds())
				}
				return nil
			}))
	}
	if err != nil {
		s.logger.Warn("cannot export metrics", "error", err)
	}
}

func (s *running) isRunning() bool { return s.running.Load() == s }
