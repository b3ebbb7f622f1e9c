package raftactor_test

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"example.com/raftactor"
)

// The members of an actor system export metrics to its meter provider.
func Example_metrics() {
	add := func(total *int, n int) (int, error) {
		*total += n
		return *total, nil
	}
	ctx, reader := context.Background(), metric.NewManualReader() // or an exporter's reader
	provider := metric.NewMeterProvider(metric.WithReader(reader))
	otel.SetMeterProvider(provider) // otherwise protoactor-go of 2024 frees no stopped actor
	system := actor.NewActorSystem(actor.WithMetricProviders(provider))
	counter, err := raftactor.Open(system, "counter", raftactor.Options{}, add)
	if err != nil {
		panic(err)
	}
	defer counter.Close(ctx)
	if _, err := counter.Propose(ctx, 5); err != nil {
		panic(err)
	}
	for { // the instruments appear soon after the start
		var all metricdata.ResourceMetrics
		if err := reader.Collect(ctx, &all); err != nil {
			panic(err)
		}
		for _, scope := range all.ScopeMetrics {
			for _, m := range scope.Metrics {
				if m.Name == "raftactor.role" {
					fmt.Println(m.Name, m.Data.(metricdata.Gauge[int64]).DataPoints[0].Value)
					return
				}
			}
		}
	}
	// Output: raftactor.role 3
}
