package workload

// A Measurement is what one turn has shown.
type Measurement struct {
	// Requests is how many were answered in Seconds.
	Requests uint64  `json:"requests"`
	Seconds  float64 `json:"seconds"`
	// PerSecond is Requests in a second.
	PerSecond     float64 `json:"per_second"`
	P50Micros     float64 `json:"p50_us"`
	P99Micros     float64 `json:"p99_us"`
	LongestMicros float64 `json:"longest_us"`
	// CPUMicros is CPU time for each request, which is as many seconds for a
	// million; of all processes.
	CPUMicros   float64 `json:"cpu_us_per_request"`
	Allocations float64 `json:"allocations_per_request"`
	AllocBytes  float64 `json:"alloc_bytes_per_request"`
	PeakBytes   float64 `json:"peak_bytes"`
	// HasRandomArrivals is set for a fixed load. In a report without it, the intervals were even.
	HasRandomArrivals bool `json:"random_arrivals,omitempty"`
	// Then has the results of the job's further loads, until the driver has filed them.
	Then []Measurement `json:"then,omitempty"`
	// The workload snapshots adds the number of the leader's snapshots, and describes the last one.
	Snapshots       int     `json:"snapshots,omitempty"`
	SnapshotBytes   float64 `json:"snapshot_bytes,omitempty"`
	SnapshotSeconds float64 `json:"snapshot_seconds,omitempty"`
	// Idle groups have these instead.
	IdleCPUPercent     float64 `json:"idle_cpu_percent"` // of one core, all groups
	BytesPerGroup      float64 `json:"bytes_per_group"`
	GoroutinesPerGroup float64 `json:"goroutines_per_group"`
	// The workload failover has these instead.
	FailoverMillis float64   `json:"failover_ms"`       // how long writes stopped
	SyncMicros     []float64 `json:"sync_us,omitempty"` // syncs of the same disk, right after
	// Workloads with rows have these instead: figures by the keys of the rows, in seconds, bytes or
	// as ratios, and the reasons for those that are missing.
	Figures map[string]float64 `json:"figures,omitempty"`
	Missing map[string]string  `json:"missing,omitempty"`
	Version string             `json:"version,omitempty"` // of a program that go.mod does not name
}

// NewFigures returns an empty measurement of a workload with rows.
func NewFigures() Measurement {
	return Measurement{Figures: map[string]float64{}, Missing: map[string]string{}}
}
