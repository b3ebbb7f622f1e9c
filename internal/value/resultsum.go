package value

import (
	"hash/crc32"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/result"
)

// A member that replays its log with different results stops taking snapshots, so the comparison
// must leave out everything that may differ in a correct program:
//
//   - The text of an error may print an address, or a protobuf message, whose text varies between
//     builds. Programs also reword errors. Only the fact of a refusal is compared.
//   - A Codec or a type's own method may write the keys of a map in any order. Only the fact of a
//     success is compared then.
//   - A message, a Codec or a type's own methods may restore an empty slice of the state as nil, or
//     nil as an empty slice. A result may contain that slice, so all empty values then count alike.

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// resultSummer returns the function for SumResult in [hooks.Machine].
func (m *Machine) resultSummer() func(plain []byte) uint32 {
	hasCodec := m.encoding.own != nil
	sum := func(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }
	switch {
	case hasCodec && !m.cfg.IsDeterministic, codec.MayReorder(m.cfg.Result):
		return func(plain []byte) uint32 { return sum(plain[:1]) }
	case hasCodec, codec.MayChangeEmpty(m.stateType):
		sum = sumWithEqualEmpties
	}
	return func(plain []byte) uint32 {
		if plain[0] == result.KindError {
			plain = plain[:1]
		}
		return sum(plain)
	}
}

var null = []byte("null")

// sumWithEqualEmpties returns the checksum of JSON as if each empty array, object and string were
// null.
func sumWithEqualEmpties(data []byte) (sum uint32) {
	start := 0
	for i := 0; i+1 < len(data); i++ {
		switch string(data[i : i+2]) {
		case "[]", "{}", `""`:
			sum = crc32.Update(crc32.Update(sum, castagnoli, data[start:i]), castagnoli, null)
			i++
			start = i + 1
		}
	}
	return crc32.Update(sum, castagnoli, data[start:])
}
