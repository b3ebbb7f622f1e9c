package codec

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// A field is a member of the JSON object of a struct.
type field struct {
	name   string // in JSON
	goName string
	quoted string // name, as a JSON string
	index  []int
	plan   *plan

	isTagged   bool // the name comes from the tag
	isIndirect bool // it is within an embedded pointer
	omitsEmpty bool
	omitsZero  bool
	isQuoted   bool
	// hasTwin is set if the struct has another field whose name differs only in case: its twin.
	hasTwin bool
	// isCache is set if the program has exempted the field from all checks.
	isCache bool
}

// exactMark is white space that follows a field's name if a second field's name differs only in
// case. A program that lacks the first field would otherwise decode its value into the second.
const exactMark = "\r\r"

// planFields fills in p.fields, the struct's fields as JSON sees them, and p.parts, its fields as
// Go declares them.
func (made planner) planFields(p *plan) {
	all := made.flatten(p, []reflect.Type{p.t}, field{})
	for _, f := range all {
		if !slices.ContainsFunc(all, f.losesTo) {
			f.quoted = string(literal.AppendString(nil, f.name))
			p.fields = append(p.fields, f)
		}
	}
	for f := range p.t.Fields() {
		// p.parts includes unexported fields only if the struct embeds a protobuf message. Check rejects
		// any other struct that has unexported fields and no unmarshal method.
		isKept := !isHidden(f) || p.message != nil && f.Name != "_"
		if isKept && f.Tag.Get("json") != "-" && isEncodable(f.Type, map[reflect.Type]bool{}) {
			p.parts = append(p.parts, field{
				name: f.Name, goName: f.Name, quoted: `"` + f.Name + `"`, index: f.Index,
				plan: made.plan(f.Type), isCache: isCache(f),
			})
		}
	}
	findTwins(p.fields)
	findTwins(p.parts)
}

func findTwins(fields []field) {
	for i, f := range fields {
		fields[i].hasTwin = slices.ContainsFunc(fields, func(other field) bool {
			return other.name != f.name && strings.EqualFold(other.name, f.name)
		})
	}
}

// flatten returns the JSON fields of the last struct in a chain of embedded structs, in order.
func (made planner) flatten(p *plan, chain []reflect.Type, outer field) (fields []field) {
	for f := range chain[len(chain)-1].Fields() {
		t, tag := f.Type, f.Tag.Get("json")
		if t.Kind() == reflect.Pointer && t.Name() == "" {
			t = t.Elem()
		}
		if tag == "-" || !f.IsExported() && (!f.Anonymous || t.Kind() != reflect.Struct) {
			continue
		}
		options := strings.Split(tag, ",")
		name, options := validName(options[0]), options[1:]
		next := field{
			name: cmp.Or(name, f.Name), goName: f.Name, isTagged: name != "",
			index: slices.Concat(outer.index, f.Index), isIndirect: outer.isIndirect,
			omitsEmpty: slices.Contains(options, "omitempty"),
			omitsZero:  slices.Contains(options, "omitzero"),
			isQuoted:   slices.Contains(options, "string") && isScalar(t.Kind()),
		}
		switch {
		case !isFlattened(f):
			next.plan = made.plan(f.Type)
			fields = append(fields, next)
		case !slices.Contains(chain, t):
			p.isOwn = p.isOwn || methodsOf(t).unmarshals()
			next.isIndirect = next.isIndirect || t != f.Type
			fields = append(fields, made.flatten(p, append(chain, t), next)...)
		}
	}
	return fields
}

// losesTo reports whether another field hides this one, or makes its name ambiguous.
func (f field) losesTo(other field) bool {
	if f.name != other.name || slices.Equal(f.index, other.index) {
		return false
	}
	if len(f.index) != len(other.index) {
		return len(f.index) > len(other.index)
	}
	return other.isTagged || !f.isTagged
}

// isFlattened reports whether f is an embedded struct whose fields become members of the outer JSON
// object.
func isFlattened(f reflect.StructField) bool {
	t := pointedAt(f.Type)
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return f.Anonymous && validName(name) == "" && t.Kind() == reflect.Struct &&
		!isCollection(t) && !isMessage(t)
}

// isHidden reports whether JSON cannot access a field, because it is not exported.
func isHidden(f reflect.StructField) bool {
	return !f.IsExported() && (!f.Anonymous || f.Type.Kind() != reflect.Struct)
}

// isLeftOut reports whether JSON omits a field, because it is hidden or tagged "-".
func isLeftOut(f reflect.StructField) bool { return isHidden(f) || f.Tag.Get("json") == "-" }

// isVoid reports whether a field cannot hold data, like a marker for the compiler or a tool.
func isVoid(f reflect.StructField) bool { return f.Type.Size() == 0 || f.Name == "_" }

func isScalar(kind reflect.Kind) bool {
	return kind == reflect.Bool || kind == reflect.String || isInteger(kind) || isFloat(kind)
}

// validName returns the name in a tag, or "" if encoding/json ignores it.
func validName(name string) string {
	for _, r := range name {
		isPunctuation := r >= ' ' && r <= '~' && !strings.ContainsRune("\"'\\`", r)
		if !isPunctuation && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return ""
		}
	}
	return name
}

// pointedAt returns the element of a pointer type, and other types as they are.
func pointedAt(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// fieldOf returns a field of a struct. The result is settable even if the field is not exported.
func fieldOf(v reflect.Value, i int) reflect.Value {
	f := v.Field(i)
	if f.CanSet() {
		return f
	}
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}

// find returns the field at an index, or the invalid Value if it is behind a nil pointer.
func find(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		if v = reflect.Indirect(v); !v.IsValid() {
			break
		}
		v = fieldOf(v, i)
	}
	return v
}

// create returns the field at an index, and allocates the structs on the way.
func create(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		v = fieldOf(allocated(v), i)
	}
	return v
}

// allocated dereferences a pointer, and allocates its target if it is nil. It returns other values
// unchanged.
func allocated(v reflect.Value) reflect.Value {
	if v.Kind() != reflect.Pointer {
		return v
	}
	if v.IsNil() {
		v.Set(reflect.New(v.Type().Elem()))
	}
	return v.Elem()
}

// isOmitted reports whether encoding/json leaves out a field.
func (f *field) isOmitted(v reflect.Value) bool {
	switch kind := v.Kind(); {
	case !f.omitsEmpty && !f.omitsZero:
		return false
	case f.plan.form == formCollection:
		slotOf(v).observe()
		return slotOf(v).filled() == nil
	case f.omitsZero && isZero(v):
		return true
	case kind == reflect.Array || kind == reflect.Map || kind == reflect.Slice:
		return f.omitsEmpty && v.Len() == 0
	default:
		return f.omitsEmpty && kind != reflect.Struct && v.IsZero()
	}
}

// isZero reports whether a value is zero for the option omitzero.
func isZero(v reflect.Value) bool {
	if v.Kind() != reflect.Pointer && v.Kind() != reflect.Interface {
		v = v.Addr()
		if z, ok := reflect.TypeAssert[interface{ IsZero() bool }](v); ok {
			return z.IsZero()
		}
		return v.Elem().IsZero()
	}
	z, ok := reflect.TypeAssert[interface{ IsZero() bool }](v)
	return v.IsNil() || ok && v.Type().NumMethod() > 0 && z.IsZero()
}
