package reenter

import (
	"reflect"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/private"
)

// An innerContext is Proto.Actor's own context of an actor, without the wrappers of decorators and
// generated grains. If that context cannot be found behind a wrapper, the outermost wrapper is used
// instead.
type innerContext struct {
	actor.Context
	// fields is the struct of Proto.Actor's context, or the zero value.
	fields reflect.Value
}

func innerContextOf(ctx actor.Context) innerContext {
	const wrappersMax = 8
	holder := structIn(reflect.ValueOf(ctx))
	for range wrappersMax {
		if !holder.IsValid() {
			break
		}
		if holder.Type().PkgPath() == standardMailbox.PkgPath() && holder.CanAddr() {
			// A value from an unexported field has no method Interface.
			pointer := reflect.NewAt(holder.Type(), holder.Addr().UnsafePointer())
			own := pointer.Interface().(actor.Context)
			if own.Self().GetId() != ctx.Self().GetId() { // a wrapper may hold the parent's context
				break
			}
			return innerContext{own, holder}
		}
		holder = contextIn(holder)
	}
	return innerContext{Context: ctx}
}

// hasBegunToStop reports whether the actor has received Stopping. It needs the private state,
// because middleware and continuations do not see the present message.
func (c innerContext) hasBegunToStop() bool {
	const stateStopping = 2 // Proto.Actor's value; only stateStopped is higher
	if c.fields.IsValid() {
		if state := private.Flag(c.fields, "state"); state != nil {
			return state.Load() >= stateStopping
		}
	}
	switch c.Message().(type) {
	case *actor.Stopping, *actor.Stopped:
		return true
	}
	return false
}

// contextIn returns the first context among the fields of a struct, or the zero value.
func contextIn(holder reflect.Value) reflect.Value {
	for k := range holder.NumField() {
		if field := holder.Field(k); field.Type().Implements(reflect.TypeFor[actor.Context]()) {
			return structIn(field)
		}
	}
	return reflect.Value{}
}

// structIn returns the struct to which interfaces and pointers lead, or the zero value.
func structIn(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Interface || v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return v
}
