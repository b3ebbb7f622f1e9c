package raftremote

import (
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/metric"
)

// meterTimeout is how long starting and stopping wait for the metrics provider.
const meterTimeout = 100 * time.Millisecond

func awaitMeter(done <-chan struct{}) {
	select {
	case <-done:
	case <-time.After(meterTimeout):
	}
}

// exportMetrics exports the metrics until the Remote stops, if the actor system has a provider. The
// provider may block or panic, so it is called on a separate goroutine.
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
		unregisters := s.registerMetrics(provider.Meter("example.com/raftactor"))
		close(registered)
		<-s.stopped
		for _, unregister := range unregisters {
			_ = unregister()
		}
	}()
	awaitMeter(registered)
}

// registerMetrics returns the functions that remove the metrics.
func (s *running) registerMetrics(meter metric.Meter) (unregisters []func() error) {
	add := func(unregister func() error, err error) {
		if err != nil {
			s.logger.Warn("cannot export metrics", "error", err)
			return
		}
		unregisters = append(unregisters, unregister)
	}
	add(s.metrics.Export(meter, s.transport))
	if s.cfg.TLS != nil {
		add(s.exportCertificate(meter))
	}
	return unregisters
}

// exportCertificate registers the instruments of the certificate that expires first. An alert needs
// the lifetime as well as the remaining time: one day left is alarming for a one-year certificate,
// but normal for a short-lived one.
func (s *running) exportCertificate(meter metric.Meter) (unregister func() error, err error) {
	expiry, expiryErr := meter.Float64ObservableGauge("raftactor.tls.expiry", metric.WithUnit("s"),
		metric.WithDescription("Time until the TLS certificate expires."))
	lifetime, lifetimeErr := meter.Float64ObservableGauge("raftactor.tls.lifetime",
		metric.WithUnit("s"),
		metric.WithDescription("Time for which the TLS certificate was issued."))
	if err := errors.Join(expiryErr, lifetimeErr); err != nil {
		return nil, err
	}
	// Register the callback separately: the SDK ignores a callback in the instrument's options if
	// an earlier Remote has already created the instrument.
	registration, err := meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		c := s.expiring.Load()
		o.ObserveFloat64(expiry, time.Until(c.NotAfter).Seconds())
		o.ObserveFloat64(lifetime, c.NotAfter.Sub(c.NotBefore).Seconds())
		return nil
	}, expiry, lifetime)
	if err != nil {
		return nil, err
	}
	return registration.Unregister, nil
}
