package stream

import (
	"math"
)

// BackupIndex is the index in a ReadSnapshot that asks for a stream. The request's Tag identifies
// the stream.
const BackupIndex = math.MaxUint64

// BeginIndex is the index in a ReadSnapshot that asks the member to begin a snapshot. The reply is
// a SnapshotPart that contains only the snapshot's index. Requests for that index are rejected with
// OVERLOADED until the snapshot is written.
const BeginIndex = BackupIndex - 1

// BackupEnd is the offset with which a client ends its stream.
const BackupEnd = math.MaxInt64
