package message

import (
	"fmt"
	"reflect"

	"example.com/raftactor/internal/value/codec/schema"
)

// FindFilled finds a protobuf message that is nil in a value, and not nil in its decoded copy.
// The path is empty for the value itself. Both arguments are pointers of one type.
func FindFilled(original, decoded any) (path string, isFound bool) {
	f := nilFinder{seen: map[uintptr]bool{}}
	return f.find(reflect.ValueOf(original).Elem(), reflect.ValueOf(decoded).Elem())
}

// A nilFinder walks a value and its decoded copy side by side.
type nilFinder struct {
	// seen contains the copy's pointers on the current path, because a type's methods may build
	// cycles.
	seen map[uintptr]bool
}

func (f nilFinder) find(original, decoded reflect.Value) (path string, isFound bool) {
	if !original.IsValid() || !decoded.IsValid() || original.Type() != decoded.Type() {
		return "", false
	}
	switch original.Kind() {
	case reflect.Pointer:
		if decoded.IsNil() || f.seen[decoded.Pointer()] {
			return "", false
		}
		if original.IsNil() {
			return "", schema.HasMessage(original.Type().Elem())
		}
		f.seen[decoded.Pointer()] = true
		defer delete(f.seen, decoded.Pointer())
		return f.find(original.Elem(), decoded.Elem())
	case reflect.Interface:
		return f.find(original.Elem(), decoded.Elem())
	case reflect.Struct:
		return f.findInFields(original, decoded)
	case reflect.Slice, reflect.Array:
		for i := range min(original.Len(), decoded.Len()) {
			if path, isFound := f.find(original.Index(i), decoded.Index(i)); isFound {
				return fmt.Sprintf("[%d]%s", i, path), true
			}
		}
	case reflect.Map:
		for entry := original.MapRange(); entry.Next(); {
			if path, isFound := f.find(entry.Value(), decoded.MapIndex(entry.Key())); isFound {
				return fmt.Sprintf("[%v]%s", entry.Key(), path), true
			}
		}
	}
	return "", false
}

func (f nilFinder) findInFields(original, decoded reflect.Value) (path string, isFound bool) {
	t := original.Type()
	for i := range t.NumField() {
		name := t.Field(i).Name
		if schema.IsMessage(t) {
			name = schema.MessageFieldName(t.Field(i))
		}
		if name == "" {
			continue
		}
		if path, isFound := f.find(original.Field(i), decoded.Field(i)); isFound {
			return "." + name + path, true
		}
	}
	return "", false
}
