package anchor

import (
	"reflect"
	"unsafe"
)

// An anchor is the way from an actor to a pointer or a slice whose memory contains the variable.
type anchor struct {
	steps []step
	// holder is the type of that pointer or slice, and offset the variable's place in its memory.
	holder reflect.Type
	offset uintptr
}

// A step leads from a struct to a field, or from a pointer or an interface to its value.
type step struct {
	from  reflect.Type
	field int
}

// target returns the address to which the anchor leads now, or nil.
func (a anchor) target(v reflect.Value) unsafe.Pointer {
	for _, s := range a.steps {
		switch {
		case !v.IsValid() || v.Type() != s.from:
			return nil
		case v.Kind() == reflect.Struct:
			v = v.Field(s.field)
		default:
			v = v.Elem()
		}
	}
	if !v.IsValid() || v.Type() != a.holder || a.offset >= bytesBehind(v) {
		return nil
	}
	return unsafe.Add(v.UnsafePointer(), a.offset)
}

// offsetIn reports whether the memory behind a value contains the target of a pointer, and where.
func offsetIn(holder, pointer reflect.Value) (offset uintptr, ok bool) {
	bytes := bytesBehind(holder)
	if bytes == 0 {
		return 0, false
	}
	offset = pointer.Pointer() - holder.Pointer()
	return offset, offset < bytes && offset+pointer.Type().Elem().Size() <= bytes
}

// bytesBehind returns the size of the memory to which a pointer or a slice refers, and 0 for any
// other value.
func bytesBehind(v reflect.Value) uintptr {
	switch {
	case v.Kind() == reflect.Slice:
		return uintptr(v.Len()) * v.Type().Elem().Size()
	case v.Kind() == reflect.Pointer && !v.IsNil():
		return v.Type().Elem().Size()
	}
	return 0
}
