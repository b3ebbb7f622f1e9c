package codec

import (
	"encoding/binary"
	"fmt"
	"reflect"

	"example.com/raftactor/internal/value/codec/internal/quick"
)

// summaryBytesMin is the size from which on a value is replaced by its summary. A smaller one is
// encoded again in each place, which costs less than remembering it.
const summaryBytesMin = 512

// summaries keep the work for a hash in proportion to the objects of a state, however many paths
// lead to each. A large pointer, map or slice is replaced by the digest of its encoding, and that
// is remembered. Only the content decides what is replaced, so a hash does not show what is shared.
type summaries struct {
	known map[reference]summary
	// shared, if not nil, has the values at which the encoder fails with errShared.
	shared map[reference]int
	// start is the position in the buffer of the innermost value that may get a summary.
	start int
	size  size // of all that digests have replaced
}

// A summary stands for the encoding of a value.
type summary struct {
	sum   uint64
	bytes int64 // of that encoding, without any summaries
}

// A size is that of an encoding which has each shared value in all of its places.
type size struct {
	// distinct has the first place of each value, and repeated all others.
	distinct, repeated int64
}

// repeat adds another place of a value. The sum stops growing long before it overflows.
func (s *size) repeat(bytes int64) { s.repeated = min(s.repeated+bytes, 1<<60) }

func (s size) total() int64 { return s.distinct + s.repeated }

// exceeds reports whether the repetitions are above an allowance, and out of proportion.
func (s size) exceeds(allowance int64) bool { return s.repeated > allowance+8*s.distinct }

// summarized encodes a value for a hash.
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

// fold replaces the encoding so far of the innermost value by its digest, and returns that.
func (e *encoder) fold() uint64 {
	s := &e.summaries
	var d digest
	_, _ = d.Write(e.buf[s.start:])
	s.size.distinct += int64(len(e.buf) - s.start - 8)
	e.buf = binary.BigEndian.AppendUint64(e.buf[:s.start], d.sum())
	return d.sum()
}

// A reach says how far measure follows the fields of types that have their own methods.
type reach uint8

const (
	// toMethods ends at a value that only its methods can encode, or whose methods may keep
	// pointers to parents out.
	toMethods reach = iota + 1
	// toAllFields also follows the fields of the latter.
	toAllFields
)

// measure returns the size of the fields of a value, and calls none of its methods. It returns an
// error if the value has a cycle, or is deeper than depthMax.
func measure(p *plan, v reflect.Value, r reach, depthMax int) (size, error) {
	e := newEncoder(modeHash, "")
	defer e.release()
	e.reach, e.depthMax = r, depthMax
	err := e.structure(p, v)
	e.summaries.size.distinct += int64(len(e.buf))
	return e.summaries.size, err
}

// Plain JSON has no references. A few shared values, such as tasks that point to their
// dependencies, can have an encoding that would never end.
const (
	// measuredBytesMin is the size at which the encoder looks at what is still to come.
	measuredBytesMin = quick.BytesLimit
	// plainRepeatsMax is the allowance for repetitions.
	plainRepeatsMax = 256 << 20
)

// checkRepeats returns an error if the plain encoding of a value is out of all proportion.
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
