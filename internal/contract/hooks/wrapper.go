package hooks

import (
	"fmt"
	"reflect"
)

// As returns the first value of type T in the chain that begins with outer, and follows the method
// Unwrap() W.
func As[T, W any](outer W) (found T, ok bool) {
	for {
		if found, ok = any(outer).(T); ok {
			return found, true
		}
		wrapper, isWrapper := any(outer).(interface{ Unwrap() W })
		if !isWrapper {
			return found, false
		}
		outer = wrapper.Unwrap()
	}
}

// wrappersMax limits the depth of the search in Hides, because fields may form a cycle.
const wrappersMax = 8

// Hides reports whether a value wraps a T that [As] cannot find. A wrapper is a struct with exactly
// one field that holds a W. A struct with several such fields combines implementations, and is not
// expected to forward their optional methods.
func Hides[T, W any](outer W) bool { return hidden[T](outer).IsValid() }

// hidden returns the T that a value [Hides], or the zero Value.
func hidden[T, W any](outer W) reflect.Value {
	if _, ok := As[T](outer); ok {
		return reflect.Value{}
	}
	layer := reflect.ValueOf(outer)
	for range wrappersMax {
		layer = wrappedBy(layer, reflect.TypeFor[W]())
		if !layer.IsValid() || layer.Type().AssignableTo(reflect.TypeFor[T]()) {
			return layer
		}
	}
	return reflect.Value{}
}

// wrappedBy returns the one value in the fields of a struct that implements an interface, or the
// zero Value.
func wrappedBy(wrapper reflect.Value, kind reflect.Type) (inner reflect.Value) {
	if wrapper = reflect.Indirect(wrapper); wrapper.Kind() != reflect.Struct {
		return inner
	}
	for _, field := range wrapper.Fields() {
		if !field.Type().Implements(kind) || field.IsZero() && field.Kind() != reflect.Struct {
			continue
		}
		if inner.IsValid() {
			return reflect.Value{}
		}
		if inner = field; inner.Kind() == reflect.Interface {
			inner = inner.Elem()
		}
	}
	return inner
}

// A Loss describes an optional feature that is unavailable because a user's wrapper hides an
// interface, and how to fix the wrapper.
type Loss struct{ wrapper, lost, remedy string }

// NewLoss returns a Loss that names the wrapper's type, the lost feature and the remedy.
func NewLoss[W any](wrapper W, lost, remedy string) Loss {
	return Loss{fmt.Sprintf("%T", wrapper), lost, remedy}
}

// Warn logs losses with the method Warn of a logger.
func Warn(warn func(message string, args ...any), losses []Loss) {
	for _, l := range losses {
		warn("a wrapper hides abilities of what it wraps",
			"wrapper", l.wrapper, "lost", l.lost, "remedy", l.remedy)
	}
}
