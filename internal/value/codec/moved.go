package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// If a program moves a field into a different struct, the stored value is unknown at the old place,
// and missing at the new one. The program would silently continue with zero, as after a rename.
// This file detects such moves.

// gaps records the fields that the program's types declare and the stored state lacks, by their
// lower-case names.
type gaps struct {
	byName map[string]gap
	// searched contains the struct types whose fields are already in byName. The value is true if they
	// were recorded with isOptional set.
	searched map[*plan]bool
}

type gap struct {
	// path is the path of the struct that lacks the field, or lacks a field that contains it.
	path string
	// isOptional is true if the data may lack the field even though the writer's type has it, for
	// example because of omitempty.
	isOptional bool
}

// checkMoves returns an error if an unknown field has the same name as a field that the data lacks.
// Two weaker signs of a move only set Doubts.Moved: the writer may have omitted the missing field,
// or the name occurs inside the unknown field, where it may be a map key or an unrelated field.
//
// checkMoves decodes data a second time to find the missing fields, so that the many states without
// unknown fields pay nothing for this check.
func (k *KeptFields) checkMoves(s Settings, data []byte, state reflect.Type) error {
	s.finds, s.gaps = new(KeptFields), &gaps{map[string]gap{}, map[*plan]bool{}}
	again := reflect.New(state).Interface()
	if _, err := s.Decode(bytes.NewReader(data), again, false); err != nil {
		return err
	}
	all := slices.SortedFunc(maps.Values(k.byHome), func(a, b *unknownFields) int {
		return cmp.Compare(a.path, b.path)
	})
	for _, fields := range all {
		if err := s.gaps.match(fields, fields.names, false); err != nil {
			return err
		}
		k.Doubts.Moved = cmp.Or(k.Doubts.Moved, s.gaps.match(fields, fields.names, true),
			s.gaps.match(fields, fields.innerNames, false))
	}
	return nil
}

// match returns an error that says that fields may have moved, if one of names is also the name of
// a missing field. It considers only the missing fields whose isOptional equals the argument.
func (all *gaps) match(fields *unknownFields, names []string, isOptional bool) error {
	for _, name := range names {
		if g, ok := all.byName[strings.ToLower(name)]; ok && g.isOptional == isOptional {
			return fields.movedError(g.path, name)
		}
	}
	return nil
}

// movedError names both possible causes with their remedies. Removing a field and adding an
// unrelated one of the same name leaves the same data as a move, and copying the value would then
// put a wrong value into the state.
func (f *unknownFields) movedError(to, name string) error {
	return fmt.Errorf("%w %s in %s may have moved to %s, which lacks %q, or may be an old field "+
		"that only has the same name: deploy a program that declares %[2]s in %[3]s, even if it "+
		"is unused, and copies its value to any field that replaces it; if the fields are "+
		"unrelated, declare the old one and copy nothing, or give the new one a different name",
		ErrUnknownField, f.quotedNames(), f.path, to, name)
}

// noteGaps records the fields that a struct's data lacks, and the fields behind its nil pointers.
func (d *decoder) noteGaps(fields []field, v reflect.Value, seen fieldSet) {
	for i := range fields {
		f := &fields[i]
		if !seen.has(i) {
			d.noteGap(f, false)
		} else if f.plan.kind == reflect.Pointer && find(v, f.index).IsNil() {
			d.noteGapsWithin(f.plan, true)
		}
	}
}

// noteGap records a missing field, and the fields nested in it.
func (d *decoder) noteGap(f *field, isOptional bool) {
	isOptional = isOptional || f.omitsEmpty || f.omitsZero || f.isIndirect || f.plan.form == formRaw
	name := strings.ToLower(f.name)
	if former, ok := d.gaps.byName[name]; !ok || former.isOptional && !isOptional {
		d.gaps.byName[name] = gap{d.path(), isOptional}
	}
	d.noteGapsWithin(f.plan, isOptional)
}

func (d *decoder) noteGapsWithin(p *plan, isOptional bool) {
	if p.kind == reflect.Pointer {
		p = p.elem
	}
	wasOptional, isSearched := d.gaps.searched[p]
	if p.form != formKind || p.isOwn || isSearched && (isOptional || !wasOptional) {
		return
	}
	d.gaps.searched[p] = isOptional
	for i := range p.fields {
		d.noteGap(&p.fields[i], isOptional)
	}
}
