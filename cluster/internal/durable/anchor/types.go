package anchor

import (
	"reflect"
	"sync"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/internal/value/codec/schema"
)

// facts describes a type, in relation to the type of a state.
type facts struct {
	// leadsToState is true if the type has a variable of the state's type, even behind references.
	leadsToState bool
	// mayRefer is true if a value of the type may contain the address of the kept variable.
	mayRefer bool
	// hasLock is true for a struct with a mutex or the like, which suggests other goroutines.
	hasLock bool
	// isGrain is true for the program's struct in a generated grain.
	isGrain bool
}

type generatedGrain interface{ Init(cluster.GrainContext) }

type typePair struct{ t, state reflect.Type }

// knownFacts caches the facts for each typePair.
var knownFacts sync.Map

func factsOf(t, state reflect.Type) facts {
	if known, ok := knownFacts.Load(typePair{t, state}); ok {
		return known.(facts)
	}
	f := facts{
		leadsToState: leadsTo(t, state), mayRefer: mayRefer(t, state, map[reflect.Type]bool{}),
		isGrain: reflect.PointerTo(t).Implements(reflect.TypeFor[generatedGrain]()),
	}
	if t.Kind() == reflect.Struct {
		for field := range t.Fields() {
			f.hasLock = f.hasLock || isOfSync(field.Type)
		}
	}
	knownFacts.Store(typePair{t, state}, f)
	return f
}

// leadsTo ignores a common type, such as int, within the types of other modules.
func leadsTo(t, state reflect.Type) bool {
	return t == state || (isOwn(state) || schema.IsOfProgram(t)) && schema.Contains(t, state)
}

// mayRefer assumes that a logger, a client or a context of another module does not refer to the
// state, whatever interfaces it has. If the program has declared the state's type, it assumes the
// same of a service behind an interface, unless a method returns that type.
func mayRefer(t, state reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t.Size() == 0 {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Interface:
		return !isOwn(state) || t.NumMethod() == 0 || returnsState(t, state)
	case reflect.Func, reflect.UnsafePointer:
		return true
	case reflect.Pointer, reflect.Slice:
		return leadsTo(t.Elem(), state) ||
			(t.Kind() == reflect.Slice || schema.IsOfProgram(t.Elem()) || isOfSync(t.Elem())) &&
				mayRefer(t.Elem(), state, seen)
	case reflect.Map:
		return mayRefer(t.Key(), state, seen) || mayRefer(t.Elem(), state, seen)
	case reflect.Array, reflect.Chan:
		return mayRefer(t.Elem(), state, seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if mayRefer(field.Type, state, seen) {
				return true
			}
		}
	}
	return false
}

// returnsState reports whether a method of an interface returns something that leads to a state.
func returnsState(t, state reflect.Type) bool {
	for method := range t.Methods() {
		for out := range method.Type.Outs() {
			if leadsTo(out, state) {
				return true
			}
		}
	}
	return false
}

// isOwn reports whether the program has declared a type.
func isOwn(t reflect.Type) bool { return t.PkgPath() != "" && schema.IsOfProgram(t) }

func isOfSync(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic"
}
