package value

import (
	"fmt"
	"hash/crc32"
	"reflect"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
	"example.com/raftactor/internal/value/result"
)

// A member that replays its log with different results stops taking snapshots, so the comparison
// must leave out everything that may differ in a correct program. [result.Sum] leaves out:
//
//   - The text of an error. It may print an address, or a protobuf message, whose text varies
//     between builds. Programs also reword errors.
//   - The order of fields, and the fields that are zero or empty. A deployment adds fields, and a
//     snapshot may restore an empty slice as nil.
//
// The bytes do not always show that a new field is zero. An enum may write its zero as "pending",
// and the bytes of a Codec may be binary. The scheme of the checksum therefore covers these
// properties of the result's type, and the replay after a change of them is not compared.

// The scheme of [result.SumKind] is schemeOfKinds. Those of [result.Sum] have the bit
// schemeOfValues.
const schemeOfKinds, schemeOfValues = 1, 2

// resultChecksum returns the checksum by which the member compares a replay.
func (d *definition) resultChecksum() hooks.ResultChecksum {
	hasCodec := d.encoding.own != nil
	if hasCodec && !d.cfg.IsDeterministic || schema.MayReorder(d.cfg.Result) {
		return hooks.ResultChecksum{Sum: result.SumKind, Scheme: schemeOfKinds}
	}
	sumType := sumOfZero
	if hasCodec {
		sumType = sumOfFields
	}
	scheme := sumOfTypes(d.cfg.Result, sumType, map[reflect.Type]bool{})
	return hooks.ResultChecksum{Sum: result.Sum, Scheme: scheme | schemeOfValues}
}

// sumOfTypes adds up the checksums of t and of the types of its encoded parts, each once.
func sumOfTypes(
	t reflect.Type, sumType func(reflect.Type) uint32, seen map[reflect.Type]bool,
) uint32 {
	if seen[t] {
		return 0
	}
	seen[t] = true
	sum := sumType(t)
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		sum += sumOfTypes(t.Elem(), sumType, seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if f.IsExported() || f.Anonymous {
				sum += sumOfTypes(f.Type, sumType, seen)
			}
		}
	}
	return sum
}

// sumOfZero returns the checksum of a type's zero value in the default encoding. That is zero for
// most types, and for a zero value that cannot be encoded.
func sumOfZero(t reflect.Type) uint32 {
	defer func() { _ = recover() }() // a marshal method may need its fields
	data, err := codec.Default{}.Marshal(reflect.New(t).Interface())
	if err != nil {
		return 0
	}
	return result.SumValue(data)
}

// sumOfFields returns a checksum of the names, the tags and the order of a struct's fields.
func sumOfFields(t reflect.Type) uint32 {
	var fields []byte
	if t.Kind() == reflect.Struct {
		for f := range t.Fields() {
			if f.IsExported() || f.Anonymous {
				fields = fmt.Appendln(fields, f.Name, f.Tag)
			}
		}
	}
	return crc32.ChecksumIEEE(fields)
}
