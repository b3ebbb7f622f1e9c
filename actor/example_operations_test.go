package raft_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"runtime"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	raft "example.com/raftactor/actor"
)

// What a liveness probe and a readiness probe look at.
func ExampleHealth() {
	system := newSystem()
	member := spawnOne(system)
	probe := func() {
		err := raft.Health(context.Background(), system, member)
		fmt.Println("live:", !errors.Is(err, raft.ErrNotLive), "ready:", !errors.Is(err, raft.ErrNotReady), err)
	}
	probe()
	stop(system, []*actor.PID{member})
	probe()
	// Output:
	// live: true ready: true <nil>
	// live: false ready: false raft: member raft/counter/1: its actor has stopped, or was never started
}

// Proto.Actor logs to slog; this is how it gets to a program's hclog.
func ExampleNewSlogHandler() {
	logger := hclog.New(&hclog.LoggerOptions{Name: "app", Level: hclog.Warn, Output: os.Stdout, DisableTime: true})
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(raft.NewSlogHandler(logger.Named("actors")))
	}))
	system.Logger().Warn("something", slog.Group("of", "lib", "Proto.Actor"))
	// Output:
	// [WARN]  app.actors: something: of.lib=Proto.Actor
}

// Metrics go to the meter provider of the actor system.
func ExampleSpawn_metrics() {
	reader := sdkmetric.NewManualReader()
	provider := sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader))
	otel.SetMeterProvider(provider) // otherwise protoactor-go of 2024 frees no stopped actor
	system := actor.NewActorSystem(
		actor.WithMetricProviders(provider),
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }),
	)
	collect := func() (all []metricdata.Metrics) {
		var collected metricdata.ResourceMetrics
		if err := reader.Collect(context.Background(), &collected); err != nil {
			log.Fatal(err)
		}
		for _, scope := range collected.ScopeMetrics {
			all = append(all, scope.Metrics...)
		}
		return all
	}
	member := spawnOne(system)
	isCounter := func(m metricdata.Metrics) bool { return m.Name == "raftactor.leader.changes" }
	for !slices.ContainsFunc(collect(), isCounter) { // the member makes its instruments while it starts
		runtime.Gosched()
	}
	client := raft.NewClient(system, member)
	defer client.Close()
	for range 3 {
		if _, err := client.Propose(context.Background(), []byte("increment")); err != nil {
			log.Fatal(err)
		}
	}
	for _, m := range collect() {
		if h, ok := m.Data.(metricdata.Histogram[float64]); ok && m.Name == "raftactor.proposal.duration" {
			fmt.Println(m.Name, h.DataPoints[0].Count)
		}
	}
	stop(system, []*actor.PID{member})
	// Output:
	// raftactor.proposal.duration 3
}
