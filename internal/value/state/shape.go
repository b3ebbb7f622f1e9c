package state

import (
	"reflect"
	"slices"
	"time"

	"example.com/raftactor/internal/value/ordered"
)

// A shape describes the type of a state.
type shape struct {
	// trees are the paths of fields that lead to the tree of a Map.
	trees [][]int
	// isFlat is true if the state refers to no memory except those trees, and the trees share no
	// memory. Comparing the state with a shallow copy then shows whether anything outside the trees
	// has changed.
	isFlat bool
}

func shapeOf(t reflect.Type) shape {
	s := shape{isFlat: true}
	s.add(t, nil)
	return s
}

func (s *shape) add(t reflect.Type, path []int) {
	switch kind := t.Kind(); {
	case isTree(t):
		s.trees = append(s.trees, slices.Clone(path))
	case t == reflect.TypeFor[time.Time](), kind == reflect.String, kind <= reflect.Complex128:
	case kind == reflect.Struct:
		for i := range t.NumField() {
			f := t.Field(i)
			if f.IsExported() || f.Anonymous && f.Type.Kind() == reflect.Struct || isTree(f.Type) {
				s.add(f.Type, append(path, i))
			} else {
				s.addUntracked(f.Type)
			}
		}
	case kind == reflect.Array:
		s.addUntracked(t.Elem())
	default:
		s.isFlat = false
	}
}

func isTree(t reflect.Type) bool {
	return t.Kind() == reflect.Pointer && t.Implements(reflect.TypeFor[ordered.Attacher]())
}

// addUntracked adds an unexported field or the element of an array. The Maps in there are not
// tracked, so a state that contains any is not flat.
func (s *shape) addUntracked(t reflect.Type) {
	part := shapeOf(t)
	s.isFlat = s.isFlat && part.isFlat && len(part.trees) == 0
}

// attach connects each Map of a state to a, so that the Map records the keys that watchers read.
func (s *shape) attach(state reflect.Value, a *ordered.Access) {
	for _, path := range s.trees {
		field := state.FieldByIndex(path) // unexported, so it is accessed through NewAt
		tree := reflect.NewAt(field.Type().Elem(), field.UnsafePointer())
		tree.Interface().(ordered.Attacher).Attach(a)
	}
}
