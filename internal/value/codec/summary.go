package codec

import (
	"encoding/binary"
	"fmt"
	"reflect"

	"example.com/raftactor/internal/value/codec/internal/quick"
)

// summaryBytesMin is the smallest encoding that a hash replaces by a cached digest. A smaller value
// is encoded again at each occurrence, which costs less than caching it.
const summaryBytesMin = 512

// summaries keeps the work for a hash proportional to the number of objects in a state, however
// many paths lead to each. The encoding of a large pointer, map or slice is replaced by its digest,
// which is cached. Only the content decides what is replaced, so the hash does not depend on which
// values are shared.
type summaries struct {
	known map[reference]summary
	// shared, if not nil, lists the shared values that labels.needsFields looks for. The encoder fails
	// with errShared at the first of them.
	shared map[reference]int
	// start is the position in the buffer of the innermost value that may get a summary.
	start int
	size  size // of all encodings that digests have replaced
}

// A summary is the digest and the size of a value's encoding.
type summary struct {
	sum   uint64
	bytes int64 // the full size, as if no part were replaced by a digest
}

// A size is the size of an encoding that repeats each shared value at every occurrence.
type size struct {
	// distinct counts the bytes of each value's first occurrence, and repeated the bytes of all
	// further occurrences.
	distinct, repeated int64
}

// repeat adds a further occurrence of a value. The sum saturates long before it could overflow.
func (s *size) repeat(bytes int64) { s.repeated = min(s.repeated+bytes, 1<<60) }

func (s size) total() int64 { return s.distinct + s.repeated }

// exceeds reports whether the repetitions exceed the allowance plus eight times the distinct bytes.
func (s size) exceeds(allowance int64) bool { return s.repeated > allowance+8*s.distinct }

// summarized encodes a value for a hash. It replaces the encoding of a large pointer, map or slice
// by its digest, which it reuses wherever the same value occurs again.
func (e *encoder) summarized(p *plan, v reflect.Value) error {
	s, id := &e.summaries, identityOf(p, v)
	var err error
	if id.address == 0 {
		err = e.value(p, v)
	} else if _, ok := s.shared[id]; ok {
		return errShared
	} else if known, ok := s.known[id]; ok {
		e.buf = binary.BigEndian.AppendUint64(e.buf, known.sum)
		s.size.repeat(known.bytes - 8)
	} else {
		outer, before := s.start, s.size.total()
		s.start = len(e.buf)
		err = e.value(p, v)
		if bytes := int64(len(e.buf)-s.start) + s.size.total() - before; bytes >= summaryBytesMin {
			if s.known == nil {
				s.known = map[reference]summary{}
			}
			s.known[id] = summary{e.fold(), bytes}
		}
		s.start = outer
	}
	if len(e.buf)-s.start >= chunkBytes {
		e.fold()
	}
	return err
}

// fold replaces the buffer from summaries.start on with its digest, and returns the digest.
func (e *encoder) fold() uint64 {
	s := &e.summaries
	var d digest
	_, _ = d.Write(e.buf[s.start:])
	s.size.distinct += int64(len(e.buf) - s.start - 8)
	e.buf = binary.BigEndian.AppendUint64(e.buf[:s.start], d.sum())
	return d.sum()
}

// A reach decides how far measure follows the fields of types that have their own methods.
type reach uint8

const (
	// toMethods stops at a value that only its own methods can encode, or whose methods may omit
	// pointers to parents.
	toMethods reach = iota + 1
	// toAllFields also follows the fields of a value whose methods may omit pointers to parents.
	toAllFields
)

// measure estimates the encoded size of a value from its fields, without calling its methods. It
// returns an error if the value has a cycle, or is deeper than depthMax.
func measure(p *plan, v reflect.Value, r reach, depthMax int) (size, error) {
	e := newEncoder(modeHash, "")
	defer e.release()
	e.reach, e.depthMax = r, depthMax
	err := e.structure(p, v)
	e.summaries.size.distinct += int64(len(e.buf))
	return e.summaries.size, err
}

// Plain JSON has no references, so it repeats a shared value for each path to it. Even a few shared
// values, such as tasks that point to their dependencies, can have a practically endless encoding.
const (
	// measuredBytesMin is the number of encoded bytes after which the encoder runs checkRepeats on
	// the whole value, once. Smaller values skip the cost of that check.
	measuredBytesMin = quick.BytesLimit
	// plainRepeatsMax limits the bytes that plain JSON may spend on repeating shared values: see
	// size.exceeds.
	plainRepeatsMax = 256 << 20
)

// checkRepeats returns an error if the plain encoding of a value would repeat shared values
// excessively.
func checkRepeats(p *plan, v reflect.Value) error {
	if s, _ := measure(p, v, toMethods, stateDepthMax); s.exceeds(plainRepeatsMax) {
		return errRepeats(p.t)
	}
	return nil
}

func errRepeats(t reflect.Type) error {
	return fmt.Errorf("the encoding of %v would repeat shared values in more than %d MiB: refer "+
		"to them by IDs instead of pointers", t, plainRepeatsMax>>20)
}
