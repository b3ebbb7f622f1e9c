package hooks

import (
	"fmt"
	"regexp"
)

// Scratch is space on a store's volume for data that a state machine can rebuild from its snapshot
// and log. Its files do not outlive the open store. It is safe for concurrent use.
type Scratch interface {
	// Create returns an empty file.
	Create() (ScratchFile, error)
	// Claim adds deltaBytes to the space that is reserved for scratch files, because they may still
	// grow by that amount without any new data. The store keeps that space free in addition to its own
	// reserve.
	Claim(deltaBytes int64)
	// Size returns the size of all files.
	Size() int64
	// IsShort reports whether the volume has less free space than the store reserves, including the
	// space from Claim.
	IsShort() bool
}

// A ScratchFile is an append-only temporary file. It may lose or corrupt its data, so the caller
// keeps checksums. Reads are safe for concurrent use, even during an append.
type ScratchFile interface {
	// Append fails if the data would take space that the store reserves for its log and snapshots.
	// With isUrgent, it fails only if too little space would remain for the log's next segments.
	// Append waits if the volume does not keep up.
	Append(data []byte, isUrgent bool) error
	// Read fills data. A background read waits for its turn behind the store's other reads.
	Read(data []byte, offset int64, isBackground bool) error
	// Remove deletes the file, and does not wait for that. No other call may follow it.
	Remove()
}

// ScratchName returns the name of a scratch file in a store's directory. The file is named like an
// unfinished spare segment, which all releases remove when they open the store. Its number has 16
// digits, and the number of a spare has fewer.
func ScratchName(number uint64) string { return fmt.Sprintf("new-%016d.tmp", number%1e16) }

// IsScratchName reports whether name can be a result of [ScratchName].
var IsScratchName = regexp.MustCompile(`^new-\d{16}\.tmp$`).MatchString
