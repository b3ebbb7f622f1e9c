// Package private finds unexported fields of Proto.Actor's types, for what its API does not show.
//
// Each function checks the name and the type of its field, and finds nothing if a version of
// Proto.Actor has changed either. Its callers then use a slower or less exact fallback. Their tests
// fail in that case, and .ci/protoactor runs these tests with each supported version.
package private

import (
	"reflect"
	"sync/atomic"
	"unsafe"
)

// Field returns the address of a field of an addressable struct, or nil.
func Field[T any](of reflect.Value, name string) *T {
	field := of.FieldByName(name)
	if !field.IsValid() || field.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(field.Addr().UnsafePointer())
}

// Offset returns the position of a field of type T in the struct S, for a hot path on which Field
// would be too slow. ok is false if there is no such field.
func Offset[S, T any](name string) (offset uintptr, ok bool) {
	field, ok := reflect.TypeFor[S]().FieldByName(name)
	return field.Offset, ok && field.Type == reflect.TypeFor[T]()
}

// Flag is Field for an int32 that its owner accesses atomically.
func Flag(of reflect.Value, name string) *atomic.Int32 {
	return (*atomic.Int32)(unsafe.Pointer(Field[int32](of, name)))
}
