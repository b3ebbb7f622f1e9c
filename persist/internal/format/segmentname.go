package format

import (
	"fmt"
	"strconv"
	"strings"
)

// SegmentSuffix is the ending of the names of segments.
const SegmentSuffix = ".wal"

// SegmentName returns the name of the file of a segment.
func SegmentName(number uint64) string { return fmt.Sprintf("%016x%s", number, SegmentSuffix) }

// ParseSegmentName parses a [SegmentName]. It reports false for other names.
func ParseSegmentName(name string) (uint64, bool) {
	digits, ok := strings.CutSuffix(name, SegmentSuffix)
	number, err := strconv.ParseUint(digits, 16, 63)
	return number, ok && err == nil && number != 0 && SegmentName(number) == name
}
