package quickpb

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"
)

// A tag precedes a field, and encodes its number and its wire type. For numbers up to 15, it is one
// byte.
type tag byte

const (
	varintType = tag(protowire.VarintType)
	fixedType  = tag(protowire.Fixed64Type)
	bytesType  = tag(protowire.BytesType)
)

// appendPresent appends a varint field even if it is zero, which the other functions omit.
func appendPresent(b []byte, t tag, v uint64) []byte {
	return binary.AppendUvarint(append(b, byte(t)), v)
}

func appendVarint(b []byte, t tag, v uint64) []byte {
	if v == 0 {
		return b
	}
	return appendPresent(b, t, v)
}

func appendFixed(b []byte, t tag, v uint64) []byte {
	if v == 0 {
		return b
	}
	return binary.LittleEndian.AppendUint64(append(b, byte(t)), v)
}

func appendBytes(b []byte, t tag, v []byte) []byte {
	return append(appendVarint(b, t, uint64(len(v))), v...)
}

// A reader is the rest of a message whose fields are in the order of their numbers. Its methods
// return zero, and consume nothing, if the next field has another tag or is malformed.
type reader []byte

func (r *reader) isAt(t tag) bool { return len(*r) > 0 && (*r)[0] == byte(t) }

func (r *reader) varint(t tag) uint64 {
	if !r.isAt(t) {
		return 0
	}
	v, n := protowire.ConsumeVarint((*r)[1:])
	r.advance(n)
	return v
}

func (r *reader) fixed(t tag) uint64 {
	if !r.isAt(t) {
		return 0
	}
	v, n := protowire.ConsumeFixed64((*r)[1:])
	r.advance(n)
	return v
}

func (r *reader) bytes(t tag) []byte {
	if !r.isAt(t) {
		return nil
	}
	v, n := protowire.ConsumeBytes((*r)[1:])
	r.advance(n)
	return v
}

// advance consumes a tag and its value. A negative size is an error of package protowire.
func (r *reader) advance(valueBytes int) {
	if valueBytes > 0 {
		*r = (*r)[1+valueBytes:]
	}
}
