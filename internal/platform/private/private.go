// Package private finds unexported fields of Proto.Actor's types, for what its API does not show.
//
// Each function checks the name and the type of its field, and finds nothing if a version of
// Proto.Actor has changed either. Its callers then use a slower or less exact fallback. Their tests
// fail in that case, and .ci/protoactor runs these tests with each supported version.
//
// The library uses these fields:
//
//   - The mailbox's invoker and suspended. It replaces the invoker of an actor that calls Ask,
//     Subscribe or the like, and reads the flag. Without them, a failed actor may get callbacks,
//     and Poison does not wait for callbacks.
//   - The context's messageOrEnvelope, which it replaces during a callback. Without it, callbacks
//     are slower.
//   - The context's state and the process's dead, which it reads. Without them, a stopping actor
//     may get callbacks.
//   - The context's extras.receiveTimeoutTimer, which it stops. Without it, a busy subscriber may
//     get ReceiveTimeout.
//   - The root context's senderMiddleware, which it reads. Without it, replies are slower.
//   - The mailboxProducer of Props, which it reads. Without it, grains get the default mailbox.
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
