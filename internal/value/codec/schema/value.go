package schema

import (
	"reflect"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/trail"
)

// A Typed is a value with its plan.
type Typed struct {
	Plan  *Plan
	Value reflect.Value
}

// PointerTo returns the address of a value of type T.
func PointerTo[T any](v reflect.Value) *T { return (*T)(v.Addr().UnsafePointer()) }

// AddressIn returns the address with which a pointer, a slice, a map or a collection begins.
func AddressIn(v reflect.Value) *unsafe.Pointer { return PointerTo[unsafe.Pointer](v) }

// Addressable returns an addressable shallow copy of a value.
func Addressable(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}

// FieldOf returns a field of a struct. The result is settable even if the field is not exported.
func FieldOf(v reflect.Value, i int) reflect.Value {
	f := v.Field(i)
	if f.CanSet() {
		return f
	}
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}

// Find returns the field at an index, or the invalid Value if it is behind a nil pointer.
func Find(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		if v = reflect.Indirect(v); !v.IsValid() {
			break
		}
		v = FieldOf(v, i)
	}
	return v
}

// Create returns the field at an index, and allocates the structs on the way.
func Create(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		v = FieldOf(Allocated(v), i)
	}
	return v
}

// Allocated dereferences a pointer, and allocates its target if it is nil. It returns other values
// unchanged.
func Allocated(v reflect.Value) reflect.Value {
	if v.Kind() != reflect.Pointer {
		return v
	}
	if v.IsNil() {
		v.Set(reflect.New(v.Type().Elem()))
	}
	return v.Elem()
}

// IdentityOf returns the reference that identifies a value. Its address is 0 if the value cannot be
// shared.
func IdentityOf(p *Plan, v reflect.Value) trail.Reference {
	switch {
	case !p.CanBeShared() || p.Kind == reflect.Slice && v.Len() == 0:
		return trail.Reference{}
	case p.Form == FormCollection:
		return trail.Reference{Type: p.Type, Address: SlotOf(v).Address()}
	}
	return trail.ReferenceOf(v)
}
