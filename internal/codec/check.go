package codec

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Check returns an error if JSON does not restore all values of a type.
func Check[T any](role string) error {
	t := reflect.TypeFor[T]()
	if planOf(t).asMessage() != nil {
		return nil
	}
	finder := lossFinder{isState: role == "state", seen: map[part]bool{}}
	if path, reason := finder.find(part{Type: t}, t.String()); reason != "" {
		return fmt.Errorf("the %s type %v: JSON does not restore %s, which %s", role, t, path,
			reason)
	}
	return nil
}

// A lossFinder looks for the parts of a type that JSON does not restore.
type lossFinder struct {
	isState bool
	seen    map[part]bool
}

// A part is a type within another one. In a map, it has no address for methods of its pointer.
type part struct {
	reflect.Type
	isInMap bool
}

// find returns the path of a lost part, and the reason.
func (l lossFinder) find(t part, path string) (lost, reason string) {
	if l.seen[t] {
		return "", ""
	}
	switch l.seen[t] = true; {
	case isCollection(t.Type):
		return l.find(part{Type: within(t.Type)[1]}, path+"[]")
	case isMarshaler(t.Type):
		return path, marshalerFault(t)
	case isMessage(t.Type):
		return "", ""
	case isForeign(t.Kind()):
		return path, fmt.Sprintf("is of kind %v", t.Kind())
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return l.find(part{t.Elem(), t.isInMap && t.Kind() == reflect.Array}, path)
	case reflect.Map:
		if !isKey(t.Key()) {
			return path, fmt.Sprintf("has keys of type %v: use strings or integers", t.Key())
		}
		return l.find(part{t.Elem(), true}, path+"[]")
	case reflect.Struct:
		return l.findInFields(t, path)
	}
	return "", ""
}

func (l lossFinder) findInFields(t part, path string) (lost, reason string) {
	if embedsItself(t.Type, nil) {
		return path, "embeds itself: give that field a name"
	}
	if name := duplicateName(t.Type, map[string]bool{}); name != "" {
		return path, fmt.Sprintf("has two fields with the JSON name %q", name)
	}
	for f := range t.Fields() {
		field, tag := path+"."+f.Name, f.Tag.Get("json")
		switch {
		case isHidden(f):
			return field, "is not exported"
		case tag == "-":
			return field, `has the tag json:"-"`
		case l.isState && f.Type.Kind() == reflect.Map && strings.Contains(tag, ",omitempty"):
			return field, "becomes nil if it is empty: use omitzero instead of omitempty"
		}
		if lost, reason := l.find(part{f.Type, t.isInMap}, field); reason != "" {
			return lost, reason
		}
	}
	return "", ""
}

// marshalerFault returns the reason why a type's own encoding loses data, or "".
func marshalerFault(t part) string {
	encodes := func(t reflect.Type) bool {
		return t.Implements(reflect.TypeFor[json.Marshaler]()) ||
			t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	}
	if t.isInMap && !encodes(t.Type) && encodes(reflect.PointerTo(t.Type)) {
		return fmt.Sprintf("is encoded only by a pointer: use *%v in maps", t.Type)
	}
	if t.Kind() == reflect.Pointer {
		t.Type = t.Elem()
	}
	if t.Kind() == reflect.Struct {
		for f := range t.Fields() {
			switch {
			case !f.Anonymous || !encodes(f.Type) && !isMarshaler(f.Type):
			case t.NumField() == 1 && embedsItself(t.Type, nil):
				return "embeds itself: give that field a name"
			case t.NumField() == 1:
				return marshalerFault(part{Type: f.Type})
			default:
				return fmt.Sprintf("inherits the encoding of %v: give that field a name", f.Type)
			}
		}
	}
	return ""
}

// duplicateName returns a JSON name that two fields have, also in embedded structs, or "".
func duplicateName(t reflect.Type, names map[string]bool) string {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" && isFlattened(f) {
			if name := duplicateName(pointedAt(f.Type), names); name != "" {
				return name
			}
			continue
		}
		if name = cmp.Or(name, f.Name); names[name] {
			return name
		}
		names[name] = true
	}
	return ""
}

// embedsItself reports whether the flattening of a struct never ends. chain has the outer structs.
func embedsItself(t reflect.Type, chain []reflect.Type) bool {
	if slices.Contains(chain, t) {
		return true
	}
	for f := range t.Fields() {
		if isFlattened(f) && embedsItself(pointedAt(f.Type), append(chain, t)) {
			return true
		}
	}
	return false
}

func isKey(t reflect.Type) bool {
	return t.Kind() == reflect.String || isInteger(t.Kind()) || isText(t)
}

// isText reports whether a type has its own encoding as text, also as the key of a map.
func isText(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// isMarshaler reports whether a type has its own encoding.
func isMarshaler(t reflect.Type) bool { return methodsOf(t).unmarshals() }
