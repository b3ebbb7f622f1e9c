package codec

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

// An anatomy describes the memory of a type, including the fields that its plan leaves to the
// type's own methods. Fingerprints and the search for aliases follow it. It is immutable.
type anatomy struct {
	nature nature
	// members lists the fields of a struct that count as its value.
	members []member
	// isForeign is set for a struct of another module, and hasSecrets if it has fields that JSON
	// omits. The program cannot tag these fields, so they are not among the members.
	isForeign, hasSecrets bool
	// standard is the result of standardTypeOf for a struct with secrets.
	standard reflect.Type
	// embedsPointer is set for a struct whose JSON contains the fields behind an embedded pointer.
	embedsPointer bool
}

// A member is a field of a struct, exported or not.
type member struct {
	index int
	name  string
	plan  *plan
	// isFlattened is set for an embedded struct, and asksIsZero if the option omitzero calls a method.
	isFlattened, asksIsZero bool
}

// A nature decides what counts as the value of a type.
type nature uint8

const (
	natureParts   nature = iota // its members, elements or entries
	natureForm                  // what its form stores: a message, or a number of the standard library
	natureTime                  // its instant
	natureText                  // the result of its method String
	natureSealed                // its own encoding: it belongs to another module, like a decimal
	natureBinary                // the result of its method MarshalBinary
	natureSyncMap               // the entries of a sync.Map
	natureNone                  // nothing: it is a lock
)

func (p *plan) newAnatomy() *anatomy {
	a := &anatomy{nature: p.natureOf()}
	if a.nature != natureParts || p.kind != reflect.Struct || p.form != formKind {
		return a
	}
	a.isForeign = !isOfProgram(p.t.PkgPath())
	a.embedsPointer = slices.ContainsFunc(p.fields, func(f field) bool { return f.isIndirect })
	for f := range p.t.Fields() {
		switch {
		case isVoid(f) || isCache(f) || strings.HasPrefix(f.Name, "XXX_"): // of older protobuf
		case isSecret(p.t, f):
			a.hasSecrets, a.standard = true, standardTypeOf(p.t)
		default:
			omitsZero := slices.Contains(strings.Split(f.Tag.Get("json"), ",")[1:], "omitzero")
			zeroer := reflect.TypeFor[interface{ IsZero() bool }]()
			a.members = append(a.members, member{
				index: f.Index[0], name: f.Name, plan: planOf(f.Type), isFlattened: isFlattened(f),
				asksIsZero: omitsZero && reflect.PointerTo(pointedAt(f.Type)).Implements(zeroer),
			})
		}
	}
	return a
}

func (p *plan) natureOf() nature {
	isLike := func(t reflect.Type) bool { return p.kind == reflect.Struct && p.t.ConvertibleTo(t) }
	switch {
	case isLike(reflect.TypeFor[time.Time]()):
		return natureTime
	case isLike(reflect.TypeFor[url.URL]()) || p.t == reflect.TypeFor[time.Location]():
		return natureText
	case p.t == reflect.TypeFor[sync.Map]():
		return natureSyncMap
	case p.t.PkgPath() == "sync":
		return natureNone
	case p.form != formKind && p.form != formBytes && p.form != formCollection:
		return natureForm
	case p.isSealed():
		return natureSealed
	case p.kind == reflect.Struct && isStandardBinary(p.t):
		return natureBinary
	}
	return natureParts
}

// anyPart reports whether p, or the plan of any part that counts as its value, matches.
func (p *plan) anyPart(matches func(*plan) bool) bool {
	seen := map[reflect.Type]bool{}
	for queue := []*plan{p}; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		if seen[p.t] {
			continue
		}
		if seen[p.t] = true; matches(p) {
			return true
		}
		if p.anatomy().nature != natureParts {
			continue
		}
		for _, m := range p.anatomy().members {
			queue = append(queue, m.plan)
		}
		if p.anatomy().isList() {
			queue = append(queue, planOf(reflect.TypeFor[any]()))
		}
		if p.key != nil {
			queue = append(queue, p.key)
		}
		if p.elem != nil {
			queue = append(queue, p.elem)
		}
	}
	return false
}

// isReference reports whether two values of a type may be the same pointer, map or collection.
func (p *plan) isReference() bool {
	return p.canBeShared() && p.kind != reflect.Slice && !isImmutable(p.t)
}

func (p *plan) mayHoldReferences() bool {
	return p.anyPart(func(p *plan) bool { return p.isReference() || p.kind == reflect.Interface })
}

// hasUnprovenParts reports whether JSON may change a value in a way that only a fingerprint
// notices.
func (p *plan) hasUnprovenParts() bool {
	return p.anyPart(func(p *plan) bool {
		a := p.anatomy()
		if p.isOwn && !p.hasKnownMethods() {
			return true
		}
		isWritten := func(f field) bool { return f.isIndirect && !f.omitsEmpty && !f.omitsZero }
		if a.embedsPointer && !slices.ContainsFunc(p.fields, isWritten) { // it may arrive as nil
			return true
		}
		return slices.ContainsFunc(a.members, func(m member) bool {
			return m.asksIsZero && !planOf(pointedAt(m.plan.t)).hasKnownMethods()
		})
	})
}

// hasKnownMethods reports whether a type's own encoding is all that counts as its value.
func (p *plan) hasKnownMethods() bool {
	return p.anatomy().nature == natureSealed || p.form == formTime || p.form == formRaw ||
		p.form == formMessage
}
