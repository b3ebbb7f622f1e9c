package schema

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

// An Anatomy describes the memory of a type, including the fields that its plan leaves to the
// type's own methods. Fingerprints and the search for aliases follow it. It is immutable.
type Anatomy struct {
	Nature Nature
	// Members lists the fields of a struct that count as its value.
	Members []Member
	// IsForeign is set for a struct of another module, and HasSecrets if it has fields that JSON
	// omits. The program cannot tag these fields, so they are not among the members.
	IsForeign, HasSecrets bool
	// Standard is the result of standardTypeOf for a struct with secrets.
	Standard reflect.Type
	// EmbedsPointer is set for a struct whose JSON contains the fields behind an embedded pointer.
	EmbedsPointer bool
}

// A Member is a field of a struct, exported or not.
type Member struct {
	Index int
	Name  string
	Plan  *Plan
	// IsFlattened is set for an embedded struct, and AsksIsZero if the option omitzero calls a method.
	IsFlattened, AsksIsZero bool
}

// A Nature decides what counts as the value of a type.
type Nature uint8

const (
	NatureParts   Nature = iota // its members, elements or entries
	NatureForm                  // what its form stores: a message, or a number of the standard library
	NatureTime                  // its instant
	NatureText                  // the result of its method String
	NatureSealed                // its own encoding: it belongs to another module, like a decimal
	NatureBinary                // the result of its method MarshalBinary
	NatureSyncMap               // the entries of a sync.Map
	NatureNone                  // nothing: it is a lock
)

var anatomies = NewCache[*Anatomy]()

// Anatomy returns the description of the type's memory.
func (p *Plan) Anatomy() *Anatomy { return anatomies.Of(p, (*Plan).newAnatomy) }

func (p *Plan) newAnatomy() *Anatomy {
	a := &Anatomy{Nature: p.natureOf()}
	if a.Nature != NatureParts || p.Kind != reflect.Struct || p.Form != FormKind {
		return a
	}
	a.IsForeign = !isOfProgram(p.Type.PkgPath())
	a.EmbedsPointer = slices.ContainsFunc(p.Fields, func(f Field) bool { return f.IsIndirect })
	for f := range p.Type.Fields() {
		switch {
		case isVoid(f) || IsCache(f) || strings.HasPrefix(f.Name, "XXX_"): // of older protobuf
		case isSecret(p.Type, f):
			a.HasSecrets, a.Standard = true, standardTypeOf(p.Type)
		default:
			omitsZero := slices.Contains(strings.Split(f.Tag.Get("json"), ",")[1:], "omitzero")
			zeroer := reflect.TypeFor[interface{ IsZero() bool }]()
			a.Members = append(a.Members, Member{
				Index: f.Index[0], Name: f.Name, Plan: PlanOf(f.Type), IsFlattened: isFlattened(f),
				AsksIsZero: omitsZero && reflect.PointerTo(PointedAt(f.Type)).Implements(zeroer),
			})
		}
	}
	return a
}

func (p *Plan) natureOf() Nature {
	isLike := func(t reflect.Type) bool { return p.Kind == reflect.Struct && p.Type.ConvertibleTo(t) }
	switch {
	case isLike(reflect.TypeFor[time.Time]()):
		return NatureTime
	case isLike(reflect.TypeFor[url.URL]()) || p.Type == reflect.TypeFor[time.Location]():
		return NatureText
	case p.Type == reflect.TypeFor[sync.Map]():
		return NatureSyncMap
	case p.Type.PkgPath() == "sync":
		return NatureNone
	case p.Form != FormKind && p.Form != FormBytes && p.Form != FormCollection:
		return NatureForm
	case p.isSealed():
		return NatureSealed
	case p.Kind == reflect.Struct && isStandardBinary(p.Type):
		return NatureBinary
	}
	return NatureParts
}

// AnyPart reports whether p, or the plan of any part that counts as its value, matches.
func (p *Plan) AnyPart(matches func(*Plan) bool) bool {
	seen := map[reflect.Type]bool{}
	for queue := []*Plan{p}; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		if seen[p.Type] {
			continue
		}
		if seen[p.Type] = true; matches(p) {
			return true
		}
		if p.Anatomy().Nature != NatureParts {
			continue
		}
		for _, m := range p.Anatomy().Members {
			queue = append(queue, m.Plan)
		}
		if p.Anatomy().IsList() {
			queue = append(queue, PlanOf(reflect.TypeFor[any]()))
		}
		if p.Key != nil {
			queue = append(queue, p.Key)
		}
		if p.Elem != nil {
			queue = append(queue, p.Elem)
		}
	}
	return false
}
