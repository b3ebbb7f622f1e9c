package schema

import (
	"reflect"
	"slices"
	"strings"
)

// ElementTypes returns the types of the elements of a container, and nil for any other type.
func ElementTypes(p *Plan) (elements []*Plan) {
	if a := p.Anatomy(); a.Nature != NatureSealed && (!a.HasSecrets || a.Standard != nil) {
		return nil
	}
	seen := []reflect.Type{p.Type}
	for queue := []*Plan{p}; len(queue) > 0; queue = queue[1:] {
		inner := queue[0].InternalFields()
		for _, part := range []*Plan{queue[0].Key, queue[0].Elem} {
			if part != nil {
				inner = append(inner, Member{Plan: part})
			}
		}
		for _, m := range inner {
			if slices.Contains(seen, m.Plan.Type) {
				continue
			}
			if seen = append(seen, m.Plan.Type); m.Plan.IsElement() || p.hasRiskyArgument(m.Plan) {
				elements = append(elements, m.Plan)
			}
			if !m.Plan.IsElement() {
				queue = append(queue, m.Plan)
			}
		}
	}
	return elements
}

// hasRiskyArgument reports whether part is a type argument of p that JSON can split or change: a
// pointer, a map or a time. Package reflect has the arguments only in the name of the type.
func (p *Plan) hasRiskyArgument(part *Plan) bool {
	_, arguments, _ := strings.Cut(strings.TrimSuffix(p.Type.Name(), "]"), "[")
	return (part.IsReference() || part.Form == FormTime) &&
		strings.Contains(","+arguments+",", ","+part.Name+",")
}

// IsElement reports whether a type is an element in any container, and not a part of its structure.
func (p *Plan) IsElement() bool {
	t := PointedAt(p.Type)
	return p.IsAny() || t.PkgPath() != "" && isOfProgram(t.PkgPath()) && !p.IsBare && t.Size() > 0
}

// IsAny reports whether the type is an empty interface.
func (p *Plan) IsAny() bool { return p.Kind == reflect.Interface && p.Type.NumMethod() == 0 }

// InternalFields returns the fields of a struct within a container that may lead to an element.
// Other goroutines may write to the types of package sync, so it omits their fields.
func (p *Plan) InternalFields() (all []Member) {
	root, _, _ := strings.Cut(p.Type.PkgPath(), "/")
	if p.Kind != reflect.Struct || p.Form != FormKind || root == "sync" || IsImmutable(p.Type) {
		return nil
	}
	for f := range p.Type.Fields() {
		if f.Name != "_" && f.Type.Size() > 0 && !IsScalar(f.Type.Kind()) {
			all = append(all, Member{Index: f.Index[0], Plan: PlanOf(f.Type)})
		}
	}
	return all
}
