package schema

import (
	"encoding/json"
	"math/big"
	"reflect"
	"slices"
	"sync"
	"time"
)

// A Form selects the code that encodes and decodes a type.
type Form uint8

const (
	FormKind Form = iota // the reflect.Kind selects the code
	FormBytes
	FormNumber
	FormRaw
	FormTime
	FormBigFloat
	FormMessage
	FormCollection
)

// A Plan describes how values of a type are encoded. Once PlanOf has returned it, it is immutable.
type Plan struct {
	Type reflect.Type
	Name string // of t
	Kind reflect.Kind
	Form Form
	Methods

	Key, Elem *Plan
	Fields    []Field // of a struct, as in JSON
	Parts     []Field // of a struct, by their Go names and without flattening

	// IsOwn is set if the type has its own marshal or unmarshal methods, or embeds a struct with an
	// unmarshal method. Its JSON may then differ from its fields.
	IsOwn bool
	// IsBare is set for a boolean, a number or a string without methods.
	IsBare bool
	// IsOpen is set if a value can be stored and restored through its fields or elements alone,
	// without the type's marshal methods.
	IsOpen        bool
	IsRecursive   bool // a value may be arbitrarily deep
	HasTimes      bool
	HasContainers bool // it may have a map, or a slice of pointers
	// UsesNewJSON is set if the type has a method for only one direction, and encoding/json treats
	// a part of it differently since Go 1.27: see newmethods.go.
	UsesNewJSON bool
	// Message is the path of fields to the protobuf message that a struct embeds.
	Message []int

	cached cacheSlots
}

var plans sync.Map // reflect.Type to *plan

// PlanOf returns the plan of a type.
func PlanOf(t reflect.Type) *Plan {
	if p, ok := plans.Load(t); ok {
		return p.(*Plan)
	}
	made := planner{}
	p := made.plan(t)
	for t, p := range made {
		plans.LoadOrStore(t, p)
	}
	return p
}

// A planner holds the plans that are not complete yet.
type planner map[reflect.Type]*Plan

func (made planner) plan(t reflect.Type) *Plan {
	if p, ok := plans.Load(t); ok {
		return p.(*Plan)
	}
	if p := made[t]; p != nil {
		return p
	}
	p := &Plan{Type: t, Name: t.String(), Kind: t.Kind(), Form: FormOf(t), Methods: methodsOf(t)}
	made[t] = p
	p.IsOwn = p.Marshals() || p.Unmarshals()
	p.UsesNewJSON = p.Marshals() != p.Unmarshals() && Reaches(t, hasNewFeature)
	p.IsBare = IsScalar(p.Kind) && p.Form == FormKind && !p.IsOwn
	p.IsOpen = isOpen(t, map[reflect.Type]bool{})
	p.IsRecursive = IsRecursive(t, map[reflect.Type]bool{})
	p.HasTimes = Reaches(t, func(t reflect.Type) bool {
		return FormOf(t) == FormTime || t.Kind() == reflect.Interface
	})
	p.HasContainers = Reaches(t, func(t reflect.Type) bool {
		return t.Kind() == reflect.Map || t.Kind() == reflect.Interface ||
			t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Pointer
	})
	switch {
	case p.Form == FormCollection || p.Kind == reflect.Map:
		types := Within(t)
		p.Key, p.Elem = made.plan(types[0]), made.plan(types[1])
	case p.Kind == reflect.Pointer || p.Kind == reflect.Slice || p.Kind == reflect.Array:
		p.Elem = made.plan(t.Elem())
	case p.Kind == reflect.Struct && p.Form == FormKind:
		p.Message = embeddedMessage(t)
		made.planFields(p)
	}
	return p
}

// FormOf returns the form of a type, without making its plan.
func FormOf(t reflect.Type) Form {
	switch t {
	case reflect.TypeFor[json.Number]():
		return FormNumber
	case reflect.TypeFor[json.RawMessage]():
		return FormRaw
	case reflect.TypeFor[time.Time]():
		return FormTime
	case reflect.TypeFor[big.Float]():
		return FormBigFloat
	}
	switch {
	case IsCollection(t):
		return FormCollection
	case IsMessage(t):
		return FormMessage
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 &&
		!classicMethodsOf(t.Elem()).Marshals():
		return FormBytes
	}
	return FormKind
}

// Within returns the types of the values directly within a value. A key comes before its value.
func Within(t reflect.Type) (types []reflect.Type) {
	switch form, kind := FormOf(t), t.Kind(); {
	case form == FormCollection:
		key, value := SlotOf(reflect.New(t).Elem()).Types()
		return []reflect.Type{key, value}
	case kind == reflect.Map:
		return []reflect.Type{t.Key(), t.Elem()}
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array:
		return []reflect.Type{t.Elem()}
	case kind == reflect.Struct && (form == FormKind || form == FormMessage):
		for f := range t.Fields() {
			if form == FormKind || MessageFieldName(f) != "" {
				types = append(types, f.Type)
			}
		}
	}
	return types
}

// Contains reports whether a value of type outer may contain a value of type inner.
func Contains(outer, inner reflect.Type) bool {
	return Reaches(outer, func(t reflect.Type) bool { return t == inner })
}

var selfNesting = NewCache[bool]()

// NestsItself reports whether a value may contain another value of the same type.
func (p *Plan) NestsItself() bool {
	return selfNesting.Of(p, func(p *Plan) bool {
		isOuter := func(inner reflect.Type) bool { return Contains(inner, p.Type) }
		return slices.ContainsFunc(Within(p.Type), isOuter)
	})
}

// Reaches reports whether t, or any type nested in it, matches.
func Reaches(t reflect.Type, matches func(reflect.Type) bool) bool {
	seen := map[reflect.Type]bool{}
	for queue := []reflect.Type{t}; len(queue) > 0; queue = queue[1:] {
		if t := queue[0]; !seen[t] {
			if seen[t] = true; matches(t) {
				return true
			}
			queue = append(queue, Within(t)...)
		}
	}
	return false
}

// IsRecursive reports whether a type contains a cycle or an interface. isActive contains the
// visited types, and is true for the types on the path to t.
func IsRecursive(t reflect.Type, isActive map[reflect.Type]bool) bool {
	if active, isSeen := isActive[t]; isSeen {
		return active
	}
	isActive[t] = true
	for _, inner := range Within(t) {
		if IsRecursive(inner, isActive) {
			return true
		}
	}
	isActive[t] = false
	return t.Kind() == reflect.Interface
}

// isOpen reports whether a type can be restored without its own methods.
func isOpen(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return true
	}
	seen[t] = true
	if form := FormOf(t); form != FormKind && form != FormCollection {
		return true
	} else if form == FormKind && t.Kind() == reflect.Struct {
		for f := range t.Fields() {
			if !isDispensable(t, f) && (IsLeftOut(f) || !isEncodable(f.Type, seen)) {
				return false
			}
		}
		return true
	}
	for _, inner := range Within(t) {
		if inner.Size() > 0 && !isEncodable(inner, seen) {
			return false
		}
	}
	return !IsForeignKind(t.Kind())
}

// isDispensable reports whether a struct can be restored without a field. If the struct has its own
// methods, they may store a field that is tagged as a cache.
func isDispensable(t reflect.Type, f reflect.StructField) bool {
	return f.Type.Size() == 0 ||
		IsLeftOut(f) && (isVoid(f) || IsCache(f) && !classicMethodsOf(t).Unmarshals())
}

// isEncodable reports whether a type can be restored, with or without its own methods.
func isEncodable(t reflect.Type, seen map[reflect.Type]bool) bool {
	classic := classicMethodsOf(t)
	_, hasNewPair := classic.withNewMethods(t)
	return classic.Unmarshals() || hasNewPair || isOpen(t, seen)
}

// IsForeignKind reports whether JSON cannot restore a kind.
func IsForeignKind(kind reflect.Kind) bool {
	switch kind {
	case reflect.Func, reflect.Chan, reflect.Interface, reflect.Complex64, reflect.Complex128,
		reflect.UnsafePointer, reflect.Uintptr:
		return true
	}
	return false
}

func isInteger(kind reflect.Kind) bool { return kind >= reflect.Int && kind <= reflect.Uintptr }

// IsFloat reports whether a kind is a floating-point number.
func IsFloat(kind reflect.Kind) bool { return kind == reflect.Float32 || kind == reflect.Float64 }

// Children returns the plans of the elements or the fields of a value.
func (p *Plan) Children() (all []*Plan) {
	if p.Elem != nil {
		return []*Plan{p.Elem}
	}
	for _, f := range p.Parts {
		all = append(all, f.Plan)
	}
	return all
}
