package meter

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"syscall"
)

// A Usage is what a process has taken so far.
type Usage struct {
	CPUSeconds  float64
	Allocations uint64
	AllocBytes  uint64
	// PeakBytes is the most that the process has had resident, and LiveBytes
	// what its heap and stacks hold now.
	PeakBytes, LiveBytes uint64
	Goroutines           int
}

// OwnUsage is that of this process.
func OwnUsage() (Usage, error) {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return Usage{}, fmt.Errorf("asking for this process's CPU time: %w", err)
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	peak := uint64(r.Maxrss) // KiB, but on macOS bytes
	if runtime.GOOS != "darwin" {
		peak *= 1024
	}
	return Usage{
		CPUSeconds:  seconds(r.Utime) + seconds(r.Stime),
		Allocations: m.Mallocs, AllocBytes: m.TotalAlloc,
		PeakBytes: peak, LiveBytes: m.HeapAlloc + m.StackInuse,
		Goroutines: runtime.NumGoroutine(),
	}, nil
}

func seconds(t syscall.Timeval) float64 { return float64(t.Sec) + float64(t.Usec)/1e6 }

// Add sums up processes.
func (u Usage) Add(other Usage) Usage {
	u.CPUSeconds += other.CPUSeconds
	u.Allocations += other.Allocations
	u.AllocBytes += other.AllocBytes
	u.PeakBytes += other.PeakBytes
	u.LiveBytes += other.LiveBytes
	u.Goroutines += other.Goroutines
	return u
}

// SettledUsage is that of this process, without garbage.
func SettledUsage() (Usage, error) {
	runtime.GC()
	debug.FreeOSMemory()
	return OwnUsage()
}
