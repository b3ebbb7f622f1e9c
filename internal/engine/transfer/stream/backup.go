package stream

import (
	"math"
)

// BackupIndex is the index in a ReadSnapshot that asks for a stream. The request's Tag identifies
// the stream.
const BackupIndex = math.MaxUint64

// BackupEnd is the offset with which a client ends its stream.
const BackupEnd = math.MaxInt64
