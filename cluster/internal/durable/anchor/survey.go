package anchor

import (
	"reflect"
	"runtime"
	"slices"
	"strings"
)

// pointersMax limits the pointers that a survey follows, because they may form a list or a cycle.
const pointersMax = 64

// A survey searches an actor for the kept variable.
type survey struct {
	kept    reflect.Value
	anchors []anchor
	// others has pointers to the actor's other variables of the state's type.
	others []reflect.Value
	// mayHide is true if the survey has skipped a value that may refer to the variable.
	mayHide bool

	// steps lead to the current value, and pointers counts all that the survey has followed.
	steps    []step
	pointers int
}

func (w *Watch) survey() *survey {
	s := &survey{kept: w.kept}
	s.visitDynamic(w.actor)
	return s
}

// visit searches an addressable value. home is the package of the struct that contains it.
func (s *survey) visit(v reflect.Value, home string) {
	t, state := v.Type(), s.kept.Type().Elem()
	if offset, ok := offsetIn(v, s.kept); ok {
		s.anchors = append(s.anchors, anchor{slices.Clone(s.steps), t, offset})
		return
	}
	switch kind := t.Kind(); {
	case t == state:
		s.others = append(s.others, v.Addr())
	case kind == reflect.Struct && !isOfSync(t):
		if t.PkgPath() != "" {
			home = t.PkgPath()
		}
		for k := range t.NumField() {
			field := v.Field(k) // NewAt makes it readable even if it is unexported
			field = reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
			s.within(step{t, k}, func() { s.visit(field, home) })
		}
	case isEmpty(v):
	case kind == reflect.Interface:
		s.within(step{from: t}, func() { s.visitDynamic(v.Elem()) })
	case kind == reflect.Pointer && s.follows(t.Elem(), home):
		s.pointers++
		s.within(step{from: t}, func() { s.visit(v.Elem(), home) })
	case kind == reflect.Func:
		s.mayHide = s.mayHide || mayCapture(v)
	case kind == reflect.Slice:
		s.mayHide = s.mayHide || factsOf(t.Elem(), state).mayRefer
	default:
		s.mayHide = s.mayHide || factsOf(t, state).mayRefer
	}
}

// visitDynamic searches the value of an interface, such as the actor, or the program's struct in a
// generated grain.
func (s *survey) visitDynamic(v reflect.Value) {
	variable, named := reflect.New(v.Type()).Elem(), v.Type()
	variable.Set(v)
	if named.Kind() == reflect.Pointer {
		named = named.Elem()
	}
	s.visit(variable, named.PkgPath())
}

func (s *survey) within(next step, visit func()) {
	s.steps = append(s.steps, next)
	visit()
	s.steps = s.steps[:len(s.steps)-1]
}

// follows reports whether the survey reads the target of a pointer. It reads as little as it can,
// because the grain may share the target with other goroutines.
func (s *survey) follows(target reflect.Type, home string) bool {
	state := s.kept.Type().Elem()
	if target == state || len(s.steps) == 0 {
		return true
	}
	f := factsOf(target, state)
	// A common type, such as int, occurs in structs that have nothing to do with the state.
	isNear := isOwn(state) || target.PkgPath() == "" || target.PkgPath() == home
	return s.pointers < pointersMax && (f.isGrain || f.leadsToState && isNear && !f.hasLock)
}

// isEmpty reports whether a value is a reference to nothing.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Func, reflect.Chan, reflect.Map:
		return v.IsNil() // other goroutines may be changing the length of a map
	case reflect.Slice:
		return v.Len() == 0
	}
	return false
}

// mayCapture reports whether a function may be a closure or a method value. Unlike time.Now, these
// have a further dot in their name.
func mayCapture(function reflect.Value) bool {
	name := runtime.FuncForPC(function.Pointer()).Name()
	name = name[strings.LastIndexByte(name, '/')+1:]
	return strings.Count(name, ".") != 1 || strings.HasPrefix(name, "reflect.")
}
