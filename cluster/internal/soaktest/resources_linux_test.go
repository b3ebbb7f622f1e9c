package soaktest

// A resource is something that must not keep growing.
type resource struct {
	name string
	// tolerance is the rise from one quarter of a run to the next that counts as noise.
	tolerance int64
	// history returns the growth that the manual names, after some rounds. It is nil without any.
	history func(rounds int64) int64
}

// heapTolerance covers the entries that wait for the next snapshot, and the small caches that a
// light load fills after the warm-up. The largest is the margin of 256 KiB for subscribers.
const heapTolerance = 384 << 10

var (
	memberHeap  = &resource{"bytes of heap", heapTolerance, memberHistory}
	clientHeap  = &resource{"bytes of heap", heapTolerance, nil}
	goroutines  = &resource{"goroutines", 2, nil}
	descriptors = &resource{"descriptors", 1, nil}

	// Each round deletes a group, which leaves a tombstone: a file of 63 bytes.
	files     = &resource{"files", 1, func(rounds int64) int64 { return rounds }}
	fileBytes = &resource{"bytes of files", 16 << 10, func(rounds int64) int64 {
		return 63 * rounds
	}}
	// The log grows in segments of 64 MiB. All groups take snapshots often, so the store can reuse
	// its segments long before it has SegmentsMax of them.
	logBytes = &resource{"bytes of log", 32 << 20, nil}
)

// memberHistory returns the bytes that a member keeps for the group and the member that each round
// ends. OpenTelemetry's SDK keeps the counters and histograms of a deleted group. Proto.Cluster
// keeps the ID of a departed member in its block list, and in the offsets of its gossip.
func memberHistory(rounds int64) int64 {
	const groupBytes, memberBytes = 11 << 10, 2 << 10
	return rounds * (groupBytes + memberBytes)
}
