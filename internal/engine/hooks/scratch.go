package hooks

// Scratch is space on a store's volume for data that a state machine can rebuild from its snapshot
// and log. Its files end with the store. It is safe for concurrent use.
type Scratch interface {
	// Create returns an empty file.
	Create() (ScratchFile, error)
	// Claim changes the amount by which the files may still grow without any new data. The store
	// adds it to its reserve.
	Claim(deltaBytes int64)
	// Size returns the size of all files.
	Size() int64
	// IsShort reports whether the volume lacks the store's reserve, including the claims.
	IsShort() bool
}

// A ScratchFile only grows. It may lose or corrupt its data, so the caller keeps checksums. Reads
// are safe for concurrent use, also during an append.
type ScratchFile interface {
	// Append fails if the data would take from the reserve of the log and the snapshots. An urgent
	// append fails only before the log's next segment. It waits if the volume does not keep up.
	Append(data []byte, isUrgent bool) error
	// Read fills data. A background read waits for its turn behind the store's other reads.
	Read(data []byte, offset int64, isBackground bool) error
	// Remove deletes the file, and does not wait for that. No other call may follow it.
	Remove()
}
