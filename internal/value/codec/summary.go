package codec

import (
	"encoding/binary"
	"reflect"

	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// summaryBytesMin is the smallest encoding that a hash replaces by a cached digest. A smaller value
// is encoded again at each occurrence, which costs less than caching it.
const summaryBytesMin = 512

// summaries keeps the work for a hash proportional to the number of objects in a state, however
// many paths lead to each. The encoding of a large pointer, map or slice is replaced by its digest,
// which is cached. Only the content decides what is replaced, so the hash does not depend on which
// values are shared.
type summaries struct {
	known map[trail.Reference]summary
	// shared, if not nil, lists the shared values that labels.needsFields looks for. The encoder fails
	// with errShared at the first of them.
	shared map[trail.Reference]int
	// start is the position in the buffer of the innermost value that may get a summary.
	start int
	size  trail.Size // of all encodings that digests have replaced
}

// A summary is the digest and the size of a value's encoding.
type summary struct {
	sum   uint64
	bytes int64 // the full size, as if no part were replaced by a digest
}

// summarized encodes a value for a hash. It replaces the encoding of a large pointer, map or slice
// by its digest, which it reuses wherever the same value occurs again.
func (e *encoder) summarized(p *schema.Plan, v reflect.Value) error {
	s, id := &e.summaries, schema.IdentityOf(p, v)
	var err error
	if id.Address == 0 {
		err = e.value(p, v)
	} else if _, ok := s.shared[id]; ok {
		return errShared
	} else if known, ok := s.known[id]; ok {
		e.buf = binary.BigEndian.AppendUint64(e.buf, known.sum)
		s.size.Repeat(known.bytes - 8)
	} else {
		outer, before := s.start, s.size.Total()
		s.start = len(e.buf)
		err = e.value(p, v)
		if bytes := int64(len(e.buf)-s.start) + s.size.Total() - before; bytes >= summaryBytesMin {
			if s.known == nil {
				s.known = map[trail.Reference]summary{}
			}
			s.known[id] = summary{e.fold(), bytes}
		}
		s.start = outer
	}
	if len(e.buf)-s.start >= syntax.ChunkBytes {
		e.fold()
	}
	return err
}

// fold replaces the buffer from summaries.start on with its digest, and returns the digest.
func (e *encoder) fold() uint64 {
	s := &e.summaries
	var d digest.Digest
	_, _ = d.Write(e.buf[s.start:])
	s.size.Distinct += int64(len(e.buf) - s.start - 8)
	e.buf = binary.BigEndian.AppendUint64(e.buf[:s.start], d.Sum())
	return d.Sum()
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
func measure(p *schema.Plan, v reflect.Value, r reach, depthMax int) (trail.Size, error) {
	e := newEncoder(modeHash, "")
	defer e.release()
	e.reach, e.DepthMax = r, depthMax
	err := e.structure(p, v)
	e.summaries.size.Distinct += int64(len(e.buf))
	return e.summaries.size, err
}

// checkRepeats returns an error if the plain encoding of a value would repeat shared values
// excessively.
func checkRepeats(p *schema.Plan, v reflect.Value) error {
	if s, _ := measure(p, v, toMethods, trail.StateDepthMax); s.Exceeds(trail.PlainRepeatsMax) {
		return trail.RepeatsError(p.Type)
	}
	return nil
}
