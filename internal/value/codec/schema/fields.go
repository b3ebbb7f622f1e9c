package schema

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// A Field is a member of the JSON object of a struct.
type Field struct {
	Name   string // in JSON
	GoName string
	Quoted string // Name, as a JSON string
	Index  []int
	Plan   *Plan

	isTagged   bool // the name comes from the tag
	IsIndirect bool // it is within an embedded pointer
	OmitsEmpty bool
	OmitsZero  bool
	IsQuoted   bool
	// HasTwin is set if the struct has another field whose name differs only in case: its twin.
	HasTwin bool
	// IsCache is set if the program has exempted the field from all checks.
	IsCache bool
}

// ExactMark is white space that follows a field's name if a second field's name differs only in
// case. A program that lacks the first field would otherwise decode its value into the second.
const ExactMark = "\r\r"

// planFields fills in p.fields, the struct's fields as JSON sees them, and p.parts, its fields as
// Go declares them.
func (made planner) planFields(p *Plan) {
	all := made.flatten(p, []reflect.Type{p.Type}, Field{})
	for _, f := range all {
		if !slices.ContainsFunc(all, f.losesTo) {
			f.Quoted = string(literal.AppendString(nil, f.Name))
			p.Fields = append(p.Fields, f)
		}
	}
	for f := range p.Type.Fields() {
		// p.parts includes unexported fields only if the struct embeds a protobuf message. Check rejects
		// any other struct that has unexported fields and no unmarshal method.
		isKept := !isHidden(f) || p.Message != nil && f.Name != "_"
		if isKept && f.Tag.Get("json") != "-" && isEncodable(f.Type, map[reflect.Type]bool{}) {
			p.Parts = append(p.Parts, Field{
				Name: f.Name, GoName: f.Name, Quoted: `"` + f.Name + `"`, Index: f.Index,
				Plan: made.plan(f.Type), IsCache: IsCache(f),
			})
		}
	}
	findTwins(p.Fields)
	findTwins(p.Parts)
}

func findTwins(fields []Field) {
	for i, f := range fields {
		fields[i].HasTwin = slices.ContainsFunc(fields, func(other Field) bool {
			return other.Name != f.Name && strings.EqualFold(other.Name, f.Name)
		})
	}
}

// flatten returns the JSON fields of the last struct in a chain of embedded structs, in order.
func (made planner) flatten(p *Plan, chain []reflect.Type, outer Field) (fields []Field) {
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
		next := Field{
			Name: cmp.Or(name, f.Name), GoName: f.Name, isTagged: name != "",
			Index: slices.Concat(outer.Index, f.Index), IsIndirect: outer.IsIndirect,
			OmitsEmpty: slices.Contains(options, "omitempty"),
			OmitsZero:  slices.Contains(options, "omitzero"),
			IsQuoted:   slices.Contains(options, "string") && IsScalar(t.Kind()),
		}
		switch {
		case !isFlattened(f):
			next.Plan = made.plan(f.Type)
			fields = append(fields, next)
		case !slices.Contains(chain, t):
			p.IsOwn = p.IsOwn || methodsOf(t).Unmarshals()
			next.IsIndirect = next.IsIndirect || t != f.Type
			fields = append(fields, made.flatten(p, append(chain, t), next)...)
		}
	}
	return fields
}

// losesTo reports whether another field hides this one, or makes its name ambiguous.
func (f Field) losesTo(other Field) bool {
	if f.Name != other.Name || slices.Equal(f.Index, other.Index) {
		return false
	}
	if len(f.Index) != len(other.Index) {
		return len(f.Index) > len(other.Index)
	}
	return other.isTagged || !f.isTagged
}

// isFlattened reports whether f is an embedded struct whose fields become members of the outer JSON
// object.
func isFlattened(f reflect.StructField) bool {
	t := PointedAt(f.Type)
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return f.Anonymous && validName(name) == "" && t.Kind() == reflect.Struct &&
		!IsCollection(t) && !IsMessage(t)
}

// isHidden reports whether JSON cannot access a field, because it is not exported.
func isHidden(f reflect.StructField) bool {
	return !f.IsExported() && (!f.Anonymous || f.Type.Kind() != reflect.Struct)
}

// IsLeftOut reports whether JSON omits a field, because it is hidden or tagged "-".
func IsLeftOut(f reflect.StructField) bool { return isHidden(f) || f.Tag.Get("json") == "-" }

// isVoid reports whether a field cannot hold data, like a marker for the compiler or a tool.
func isVoid(f reflect.StructField) bool { return f.Type.Size() == 0 || f.Name == "_" }

// IsScalar reports whether a kind is a boolean, a string or a real number.
func IsScalar(kind reflect.Kind) bool {
	return kind == reflect.Bool || kind == reflect.String || isInteger(kind) || IsFloat(kind)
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

// PointedAt returns the element of a pointer type, and other types as they are.
func PointedAt(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// IsOmitted reports whether encoding/json leaves out a field.
func (f *Field) IsOmitted(v reflect.Value) bool {
	switch kind := v.Kind(); {
	case !f.OmitsEmpty && !f.OmitsZero:
		return false
	case f.Plan.Form == FormCollection:
		SlotOf(v).Observe()
		return SlotOf(v).Filled() == nil
	case f.OmitsZero && isZero(v):
		return true
	case kind == reflect.Array || kind == reflect.Map || kind == reflect.Slice:
		return f.OmitsEmpty && v.Len() == 0
	default:
		return f.OmitsEmpty && kind != reflect.Struct && v.IsZero()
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

// IsCache reports whether the program has exempted a field from all checks.
func IsCache(f reflect.StructField) bool { return f.Tag.Get("raftactor") == "cache" }

// HasCache reports whether a type is a struct with a field for which [IsCache] is true.
func HasCache(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && slices.ContainsFunc(slices.Collect(t.Fields()), IsCache)
}
