package raftremote

import (
	"context"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/metric"
)

// watchCertificate reads the TLS files again when they change, and warns before the certificate
// expires.
func (s *running) watchCertificate() {
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	current, failures := s.cfg.TLS.current(), 0
	for {
		if err := current.files.reload(); err == nil {
			failures = 0
			s.reloadProblem.Store(nil)
		} else if failures++; failures >= 2 { // at first, only some files may be replaced
			const problem = "cannot reload the TLS files; the old ones stay in use"
			s.reloadProblem.Store(new(fmt.Sprintf("%s: %v", problem, err)))
			if failures%60 == 2 {
				s.logger.Error(problem, "error", err)
			}
		}
		if latest := current.current(); latest != current {
			current = latest
			end, _ := current.expiry()
			s.logger.Info("TLS files loaded", "valid-until", end)
		}
		s.checkExpiry(current)
		select {
		case <-ticker.C:
		case <-s.stopped:
			return
		}
	}
}

// checkExpiry sets or clears the problem of a certificate that expires soon.
func (s *running) checkExpiry(t *TLS) {
	end, isSoon := t.expiry()
	if !isSoon {
		s.problem.Store(nil)
		return
	}
	problem := fmt.Sprintf("the TLS certificate expires at %s: replace its file in time",
		end.UTC().Format(time.RFC3339))
	if end.Before(time.Now()) {
		problem = fmt.Sprintf("the TLS certificate has expired at %s: replace its file",
			end.UTC().Format(time.RFC3339))
	}
	if before := s.problem.Swap(&problem); before == nil || *before != problem {
		s.logger.Warn(problem)
	}
}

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
