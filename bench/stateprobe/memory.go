package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// heldBytes returns the memory that the runtime has from the operating system, with garbage.
func heldBytes() float64 {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	return float64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}

// restingBytes returns heldBytes without garbage.
func restingBytes() float64 {
	runtime.GC() // a pool keeps its contents for one collection
	debug.FreeOSMemory()
	return heldBytes()
}

// liveBytes returns the size of the reachable objects and of the stacks.
func liveBytes() float64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc + m.StackInuse)
}

// samplePeak follows heldBytes until the caller asks for their maximum. The runtime returns memory
// slowly, so the samples miss no peak.
func samplePeak() (peak func() float64) {
	result := make(chan float64)
	go func() {
		ticker := time.NewTicker(5 * time.Millisecond)
		defer ticker.Stop()
		for most := 0.0; ; {
			select {
			case <-ticker.C:
				most = max(most, heldBytes())
			case result <- most:
				return
			}
		}
	}()
	return func() float64 { return max(<-result, heldBytes()) }
}
