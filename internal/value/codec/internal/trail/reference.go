package trail

import (
	"reflect"
	"unsafe"
)

// A Reference identifies the target of a pointer, a map or a slice.
type Reference struct {
	Type    reflect.Type
	Address uintptr
	Length  int
}

// ReferenceOf returns the zero Reference for a value that is no pointer, map or slice.
func ReferenceOf(v reflect.Value) Reference {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map:
		return Reference{v.Type(), v.Pointer(), 0}
	case reflect.Slice:
		return Reference{v.Type(), v.Pointer(), v.Len()}
	}
	return Reference{}
}

// A MemoryID identifies a slice by its address, its length and the type of its elements. With the
// length -1, it identifies a pointer, a map or a collection, and has the type of that reference.
type MemoryID struct {
	Address unsafe.Pointer
	Length  int
	Type    uintptr
}

// TypeAddress returns the number that stands for a type in a [MemoryID].
func TypeAddress(t reflect.Type) uintptr { return uintptr(reflect.ValueOf(t).UnsafePointer()) }
