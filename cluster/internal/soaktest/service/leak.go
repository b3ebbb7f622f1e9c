package service

import (
	"sync"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
)

// A hoardingProvider is a global meter provider that keeps each callback. protoactor-go of 2024
// registers one for each actor, so no stopped actor is freed. OpenTelemetry's placeholder has the
// same effect, but the library refuses to start with it.
type hoardingProvider struct{ noop.MeterProvider }

type hoardingMeter struct{ noop.Meter }

var hoard struct {
	sync.Mutex
	callbacks []metric.Callback
}

func (hoardingProvider) Meter(string, ...metric.MeterOption) metric.Meter { return hoardingMeter{} }

func (hoardingMeter) RegisterCallback(
	callback metric.Callback, _ ...metric.Observable,
) (metric.Registration, error) {
	hoard.Lock()
	defer hoard.Unlock()
	hoard.callbacks = append(hoard.callbacks, callback)
	return noop.Registration{}, nil
}
