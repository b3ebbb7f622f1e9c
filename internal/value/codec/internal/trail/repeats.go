package trail

import (
	"fmt"
	"reflect"

	"example.com/raftactor/internal/value/codec/internal/quick"
)

// A Size is the size of an encoding that repeats each shared value at every occurrence.
type Size struct {
	// Distinct counts the bytes of each value's first occurrence, and repeated the bytes of all
	// further occurrences.
	Distinct, Repeated int64
}

// Repeat adds a further occurrence of a value. The sum saturates long before it could overflow.
func (s *Size) Repeat(bytes int64) { s.Repeated = min(s.Repeated+bytes, 1<<60) }

// Total returns the size with all repetitions.
func (s Size) Total() int64 { return s.Distinct + s.Repeated }

// Exceeds reports whether the repetitions exceed the allowance plus eight times the distinct bytes.
func (s Size) Exceeds(allowance int64) bool { return s.Repeated > allowance+8*s.Distinct }

// Plain JSON has no references, so it repeats a shared value for each path to it. Even a few shared
// values, such as tasks that point to their dependencies, can have a practically endless encoding.
const (
	// MeasuredBytesMin is the number of encoded bytes after which the encoder runs checkRepeats on
	// the whole value, once. Smaller values skip the cost of that check.
	MeasuredBytesMin = quick.BytesLimit
	// PlainRepeatsMax limits the bytes that plain JSON may spend on repeating shared values: see
	// size.exceeds.
	PlainRepeatsMax = 256 << 20
)

// RepeatsError returns the error for a value whose repetitions exceed [PlainRepeatsMax].
func RepeatsError(t reflect.Type) error {
	return fmt.Errorf("the encoding of %v would repeat shared values in more than %d MiB: refer "+
		"to them by IDs instead of pointers", t, PlainRepeatsMax>>20)
}
