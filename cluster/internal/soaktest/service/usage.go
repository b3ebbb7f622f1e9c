package service

import (
	"context"
	"errors"
	"os"
	"runtime"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
)

// Usage has the resources that a process holds.
type Usage struct {
	// HeapBytes is the size of the heap after a collection.
	HeapBytes               int64
	Goroutines, Descriptors int64
}

// ballast is part of each short-lived actor and grain, so that a few leaked ones show in the heap.
type ballast [8 << 10]byte

// measure first collects the metrics, as an exporter does. It needs Linux.
func (s *service) measure(ctx context.Context) (Usage, error) {
	s.registryFill.Do(func() { fillRegistry(s.system.ProcessRegistry) })
	metricsErr := s.metrics.Collect(ctx, new(metricdata.ResourceMetrics))
	descriptors, err := os.ReadDir("/proc/self/fd")
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its objects through one collection
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return Usage{
		HeapBytes:  int64(memory.HeapAlloc),
		Goroutines: int64(runtime.NumGoroutine()), Descriptors: int64(len(descriptors)),
	}, errors.Join(metricsErr, err)
}

// fillRegistry brings Proto.Actor's registry of processes to its final size. The registry has
// 32,768 maps, and each allocates its first slots when an actor or a future first falls into it.
// That growth is bounded, but under a light load it would look like a leak for an hour.
func fillRegistry(registry *actor.ProcessRegistryValue) {
	const mapCount, idsPerMap = 32_768, 8
	for id := range mapCount * idsPerMap {
		pid, _ := registry.Add(nil, "fill-"+strconv.Itoa(id))
		registry.Remove(pid)
	}
}
