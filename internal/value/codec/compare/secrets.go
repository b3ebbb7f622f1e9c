package compare

import (
	"bytes"
	"reflect"
	"strings"

	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// secrets hashes the unexported fields of another module's struct: the content of one of
// standardTypes, or else the length of a container, or else whether any of the fields is set.
func (f *fingerprinter) secrets(p *schema.Plan, v reflect.Value) (sum uint64) {
	switch a := p.Anatomy(); {
	case a.IsList():
		p, all := a.Listed(v)
		return f.target(p, all)
	case a.Standard == reflect.TypeFor[bytes.Buffer]():
		return digest.OfBytes(schema.PointerTo[bytes.Buffer](v).Bytes())
	case a.Standard == reflect.TypeFor[strings.Builder]():
		return digest.OfString(schema.PointerTo[strings.Builder](v).String())
	case a.Standard != nil:
		standard := reflect.NewAt(a.Standard, v.Addr().UnsafePointer()).Elem()
		return f.leaf(schema.PlanOf(a.Standard), standard)
	}
	isSet := false
	for f := range p.Type.Fields() {
		isSet = isSet || schema.IsLeftOut(f) && f.Type.PkgPath() != "sync" &&
			!v.Field(f.Index[0]).IsZero()
	}
	if !isSet {
		return 0
	}
	sum = 1
	if container, ok := reflect.TypeAssert[interface{ Len() int }](v.Addr()); ok {
		_ = trail.Guarded(func() error { sum = uint64(container.Len()); return nil })
	}
	return sum
}

// isForeignNull reports whether another module's struct encodes itself as null, like an optional
// time that is not valid. Its remaining fields then mean nothing.
func (c Comparer) isForeignNull(p *schema.Plan, v reflect.Value) bool {
	if !p.Anatomy().IsForeign || !p.MarshalsJSON || !p.UnmarshalsJSON {
		return false
	}
	data, err := c.Marshal(p, v)
	return err == nil && string(data) == "null"
}

func sumOfBinary(v reflect.Value) (sum uint64) {
	if !v.IsZero() {
		data, _ := v.Addr().Interface().(schema.BinaryValue).MarshalBinary() // without data, the sum is 0
		sum = digest.OfBytes(data)
	}
	return sum
}
