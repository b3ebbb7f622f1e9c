package codec

import (
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
)

// An Any has its message as bytes, and anypb.New writes the entries of maps in a random order. So
// two members that pack the same message have different bytes, although their states are equal.

// anyDepthMax limits the levels of Any within Any that are unpacked. Each copies all inner ones.
const anyDepthMax = 32

// equalMessages reports whether two messages have the same content.
func equalMessages(a, b proto.Message) bool {
	return proto.Equal(a, b) || proto.Equal(canonicalMessage(a), canonicalMessage(b))
}

// canonicalMessage returns a message whose Anys are encoded deterministically. m does not change.
func canonicalMessage(m proto.Message) proto.Message {
	if !mayHaveAny(m.ProtoReflect().Descriptor()) {
		return m
	}
	m = proto.Clone(m)
	repackAnys(m.ProtoReflect(), anyDepthMax)
	return m
}

// repackAnys encodes each Any in a message again. One that this program cannot unpack stays: it
// has come from a command, with the same bytes for all members.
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

// anyHolders has the result of mayHaveAny for each descriptor.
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
