package schema

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
)

// Check returns an error, which suggests a fix, if some value of type t would not survive encoding
// and decoding. role, such as "state" or "command", describes the type in the error. The role
// "state" allows more types, because snapshots restore more than plain JSON does.
func Check(t reflect.Type, role string) error {
	if err := CheckDefault(t, role); err != nil {
		return fmt.Errorf("%w, or set an Options.Codec that restores it", err)
	}
	return nil
}

// CheckDefault is Check for a caller that cannot choose a different codec, so its error does not
// suggest one.
func CheckDefault(t reflect.Type, role string) error {
	if PlanOf(t).AsMessage() == nil {
		finder := lossFinder{isState: role == "state", seen: map[reflect.Type]bool{}}
		if found := finder.find(t, t.String()); found != nil {
			return found.error(t, role)
		}
	}
	return findCertainLoss(t).error(t, role)
}

// A loss is a part of a type that the encoding does not restore.
type loss struct{ path, reason, remedy string }

// error returns nil if l is nil.
func (l *loss) error(t reflect.Type, role string) error {
	if l == nil {
		return nil
	}
	return fmt.Errorf("the %s type %v: JSON does not restore %s, which %s: %s",
		role, t, l.path, l.reason, l.remedy)
}

// OrTag ends the remedy for a field that is lost.
const OrTag = ", or tag it `raftactor:\"cache\"` if the program recomputes it"

// findCertainLoss returns a field that is lost although its struct has an encoding, or nil. The
// struct either embeds a message and is the whole value, or has only an unmarshal method, for which
// the encoder writes no data.
func findCertainLoss(t reflect.Type) (found *loss) {
	root := PlanOf(t)
	root.AnyPart(func(p *Plan) bool {
		isWrapper := p == root.AsMessage() && p.Message != nil
		if !isWrapper && (!p.Unmarshals() || p.Marshals() || len(p.Fields) > 0) {
			return false
		}
		for _, m := range p.Anatomy().Members {
			isKept := slices.ContainsFunc(p.Parts, func(f Field) bool { return f.GoName == m.Name })
			if isKept || PlanOf(PointedAt(m.Plan.Type)).Anatomy().Nature == NatureNone {
				continue
			}
			found = &loss{p.Name + "." + m.Name, "no method encodes", "declare MarshalJSON" + OrTag}
			if isWrapper {
				found.reason, found.remedy = "JSON cannot store", "remove it"+OrTag
			}
			return true
		}
		return false
	})
	return found
}

// A lossFinder looks for the first loss of a type.
type lossFinder struct {
	isState bool
	// findsFlaws extends the search to the elements of containers.
	findsFlaws bool
	seen       map[reflect.Type]bool
}

func (l lossFinder) find(t reflect.Type, path string) *loss {
	if l.seen[t] {
		return nil
	}
	switch l.seen[t] = true; {
	case IsCollection(t):
		return l.find(Within(t)[1], path+"[]")
	case methodsOf(t).Unmarshals():
		return l.findInMethods(t, path)
	case IsMessage(t):
		return nil
	case IsForeignKind(t.Kind()):
		return &loss{path, fmt.Sprintf("is of kind %v", t.Kind()), remedyForKind(t.Kind())}
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return l.find(t.Elem(), path)
	case reflect.Map:
		return cmp.Or(l.findInKey(t.Key(), path), l.find(t.Elem(), path+"[]"))
	case reflect.Struct:
		return l.findInFields(t, path)
	}
	return nil
}

func remedyForKind(kind reflect.Kind) string {
	switch kind {
	case reflect.Interface:
		return "use a struct with a pointer for each type, or json.RawMessage"
	case reflect.Complex64, reflect.Complex128:
		return "use two floats"
	}
	return "keep it outside, and refer to it by a name or a number"
}

func (l lossFinder) findInKey(t reflect.Type, path string) *loss {
	p := PlanOf(t)
	switch {
	case t.Kind() == reflect.String || isInteger(t.Kind()),
		p.UnmarshalsText && (p.ValueMarshalsText || p.AppendsKey()):
		return nil
	case l.isState && !HasReferences(t): // a snapshot encodes such a key like a value
		return l.find(t, path+"[key]")
	}
	return &loss{
		path, fmt.Sprintf("has keys of type %v", t),
		"use strings or integers, or give that type MarshalText and UnmarshalText",
	}
}

func (l lossFinder) findInFields(t reflect.Type, path string) *loss {
	if embedsItself(t, nil) {
		return &loss{path, "embeds itself", "give that field a name"}
	}
	if name := duplicateName(t, map[string]bool{}); name != "" {
		return &loss{
			path, fmt.Sprintf("has two fields with the JSON name %q", name),
			"give one of them another name in its tag",
		}
	}
	const orMethods = ", or give its struct, or a wrapper of that, MarshalJSON and UnmarshalJSON"
	for f := range t.Fields() {
		var found *loss
		switch field := path + "." + f.Name; {
		case IsLeftOut(f) && (isVoid(f) || IsCache(f)):
		case isHidden(f):
			found = &loss{field, "is not exported", "export it" + orMethods + OrTag}
		case IsLeftOut(f):
			found = &loss{field, `has the tag json:"-"`, "remove the tag" + orMethods + OrTag}
		case isFlattened(f) && !l.isState && methodsOf(PointedAt(f.Type)).AreNew:
			found = &loss{field, "is embedded without its methods", "give that field a name"}
		default:
			found = l.find(f.Type, field)
		}
		if found != nil {
			return found
		}
	}
	return nil
}

// findInMethods returns what is lost of a type that has an unmarshal method, or nil. If a struct
// only inherits its methods from an embedded field, the methods omit the struct's other fields.
func (l lossFinder) findInMethods(t reflect.Type, path string) *loss {
	if l.findsFlaws && !isOfProgram(t.PkgPath()) {
		return l.findInElements(t, path)
	}
	if t.Kind() != reflect.Struct || declaresEncoding(t) {
		return nil
	}
	for f := range t.Fields() {
		switch m := methodsOf(f.Type); {
		case !f.Anonymous || !m.ValueMarshalsJSON && !m.ValueMarshalsText && !m.Unmarshals() &&
			(!methodsOf(t).AreNew || NewMethodsOf(PointedAt(f.Type)) == NewMethods{}):
		case embedsItself(t, nil):
			return &loss{path, "embeds itself", "give that field a name"}
		case t.NumField() == 1:
			return l.findInMethods(PointedAt(f.Type), path)
		case l.isState && PlanOf(t).IsOpen && l.findInFields(t, path) == nil:
			return nil // a snapshot notices the loss, and stores the fields
		default:
			return &loss{
				path, fmt.Sprintf("inherits the encoding of %v", f.Type),
				"give that field a name, or declare MarshalJSON and UnmarshalJSON for the struct",
			}
		}
	}
	return nil
}

// findInElements returns a loss in the program's types within a container. The methods of another
// module cannot reach the fields that JSON omits. Only its value shows what an empty interface
// loses.
func (l lossFinder) findInElements(t reflect.Type, path string) (found *loss) {
	for _, element := range ElementTypes(PlanOf(t)) {
		if found == nil && element.IsElement() && !element.IsAny() {
			found = l.find(element.Type, path+"[]")
		}
	}
	return found
}

// declaresEncoding reports whether a struct declares its marshal and unmarshal methods itself,
// instead of inheriting them. The method names must be constants: if MethodByName got a variable,
// the linker would have to keep all methods of the program.
func declaresEncoding(t reflect.Type) bool {
	m, classic := methodsOf(t), classicMethodsOf(t)
	return declares(t, func(t reflect.Type) (reflect.Method, bool) {
		switch {
		case classic.MarshalsJSON:
			return t.MethodByName("MarshalJSON")
		case m.MarshalsJSON:
			return t.MethodByName("MarshalJSONTo")
		case m.HasNewMarshaler:
			return t.MethodByName("AppendText")
		}
		return t.MethodByName("MarshalText")
	}) && declares(t, func(t reflect.Type) (reflect.Method, bool) {
		switch {
		case classic.UnmarshalsJSON:
			return t.MethodByName("UnmarshalJSON")
		case m.UnmarshalsJSON:
			return t.MethodByName("UnmarshalJSONFrom")
		}
		return t.MethodByName("UnmarshalText")
	})
}

// declares reports whether a type, or its pointer type, declares a method itself. Package reflect
// does not show that directly. But an inherited method is generated by the compiler, which gives it
// the file name "<autogenerated>".
func declares(t reflect.Type, find func(reflect.Type) (reflect.Method, bool)) bool {
	method, ok := find(t)
	if !ok {
		if method, ok = find(reflect.PointerTo(t)); !ok {
			return false
		}
	}
	f := runtime.FuncForPC(method.Func.Pointer())
	file, _ := f.FileLine(f.Entry())
	return file != "<autogenerated>"
}

// duplicateName returns a JSON name that two fields share, including fields of embedded structs, or
// "".
func duplicateName(t reflect.Type, names map[string]bool) string {
	for f := range t.Fields() {
		if IsLeftOut(f) && (isVoid(f) || IsCache(f)) {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" && isFlattened(f) {
			if name := duplicateName(PointedAt(f.Type), names); name != "" {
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

// embedsItself reports whether a struct embeds itself, so that flattening it would never end. chain
// lists the enclosing structs.
func embedsItself(t reflect.Type, chain []reflect.Type) bool {
	if slices.Contains(chain, t) {
		return true
	}
	for f := range t.Fields() {
		if isFlattened(f) && embedsItself(PointedAt(f.Type), append(chain, t)) {
			return true
		}
	}
	return false
}

// TypeFlaw is [CheckDefault] for the flaws of a type that passes that check: the losses in the
// program's types within the containers of other modules.
func TypeFlaw(t reflect.Type, role string) error {
	if PlanOf(t).AsMessage() != nil {
		return nil
	}
	finder := lossFinder{isState: role == "state", seen: map[reflect.Type]bool{}, findsFlaws: true}
	return finder.find(t, t.String()).error(t, role)
}
