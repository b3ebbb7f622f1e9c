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

// If a program moves a field into another struct, the stored value is unknown at the old place, and
// the field is missing at the new one. The program would continue with zero, as after a renaming.

// gaps are the fields that the data of a state lacks, by their names in lower case.
type gaps struct {
	byName map[string]gap
	// searched has the structs whose fields are all recorded, and whether only as optional ones.
	searched map[*plan]bool
}

type gap struct {
	// path is that of the struct that lacks the field, or a field around it.
	path string
	// isOptional: the data may lack the field although its writer has it.
	isOptional bool
}

// checkMoves returns an error if an unknown field has the name of one that the data lacks. It only
// records a doubt if the writer may have left that one out, or if the name is within the unknown
// field, where it may be any key or a namesake. Few states have unknown fields, so the gaps come
// from a second decoding, and cost the others nothing.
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

// match returns an error about some fields if one of the names is that of a gap of the given sort.
func (all *gaps) match(fields *unknownFields, names []string, isOptional bool) error {
	for _, name := range names {
		if g, ok := all.byName[strings.ToLower(name)]; ok && g.isOptional == isOptional {
			return fields.movedError(g.path, name)
		}
	}
	return nil
}

// movedError names both causes with their remedies. A removed field and an unrelated new one of the
// same name leave the same data as a move, and a copy would then put a wrong value into the state.
func (f *unknownFields) movedError(to, name string) error {
	return fmt.Errorf("%w %s in %s may have moved to %s, which lacks %q, or may be an old field "+
		"that only has the same name: deploy a program that declares %[2]s in %[3]s, even if it "+
		"is unused, and copies its value to any field that replaces it; if the fields are "+
		"unrelated, declare the old one and copy nothing, or give the new one a different name",
		ErrUnknownField, f.quotedNames(), f.path, to, name)
}

// noteGaps records the fields that the data of a struct lacks, or has as nil.
func (d *decoder) noteGaps(fields []field, v reflect.Value, seen *fieldSet) {
	for i := range fields[:min(len(fields), fieldSetMax)] {
		f := &fields[i]
		if !seen.has(i) {
			d.noteGap(f, false)
		} else if f.plan.kind == reflect.Pointer && find(v, f.index).IsNil() {
			d.noteGapsWithin(f.plan, true)
		}
	}
}

// noteGap records a field, and those within it.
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
