package message

import (
	"reflect"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/internal/value/codec/schema"
)

// A protobuf Any stores its message as bytes, and anypb.New writes the entries of maps in a random
// order. Two members that pack the same message can therefore have different bytes, although their
// states are equal. This file removes that difference for comparisons and hashes.

// anyDepthMax limits how many levels of nested Anys are unpacked. Each level copies all inner
// levels.
const anyDepthMax = 32

// Equal reports whether two messages have the same content.
func Equal(a, b proto.Message) bool {
	return proto.Equal(a, b) || proto.Equal(canonicalMessage(a), canonicalMessage(b))
}

// Canonical returns an encoding of a message that is the same for all equal messages.
func Canonical(p *schema.Plan, v reflect.Value) ([]byte, error) {
	if p.IsRecursive && !IsPlain(p, v) {
		if _, err := Blanks(v); err != nil { // a cycle
			return nil, err
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(canonicalMessage(Of(v)))
}

// canonicalMessage returns a message equal to m, in which each Any is encoded deterministically. It
// does not change m.
func canonicalMessage(m proto.Message) proto.Message {
	if !mayHaveAny(m.ProtoReflect().Descriptor()) {
		return m
	}
	m = proto.Clone(m)
	repackAnys(m.ProtoReflect(), anyDepthMax)
	return m
}

// repackAnys re-encodes each Any in a message deterministically. It leaves an Any unchanged if this
// program cannot unpack it. That Any must have come from a command, and so has the same bytes on
// all members.
func repackAnys(m protoreflect.Message, depth int) {
	packed, isAny := m.Interface().(*anypb.Any)
	if !isAny {
		_ = eachInnerMessage(m, func(inner protoreflect.Message) error {
			repackAnys(inner, depth)
			return nil
		})
		return
	}
	inner, err := packed.UnmarshalNew()
	if err != nil || depth == 0 {
		return
	}
	repackAnys(inner.ProtoReflect(), depth-1)
	if data, err := (proto.MarshalOptions{Deterministic: true}).Marshal(inner); err == nil {
		packed.Value = data
	}
}

// anyHolders caches the result of mayHaveAny for each descriptor.
var anyHolders sync.Map

func mayHaveAny(d protoreflect.MessageDescriptor) bool {
	known, ok := anyHolders.Load(d)
	if !ok {
		known = reachesAny(d, map[protoreflect.FullName]bool{})
		anyHolders.Store(d, known)
	}
	return known.(bool)
}

func reachesAny(d protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if d == nil || seen[d.FullName()] {
		return false
	}
	seen[d.FullName()] = true
	for i := range d.Fields().Len() {
		if reachesAny(d.Fields().Get(i).Message(), seen) {
			return true
		}
	}
	return d.FullName() == "google.protobuf.Any" || d.ExtensionRanges().Len() > 0
}
