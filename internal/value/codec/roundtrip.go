package codec

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// An Original records a value, so that a decoded copy can be compared with it even after the value
// has changed. It is immutable.
type Original struct {
	plan   *plan
	sum    uint64
	fields map[fieldID]*fieldPrint
	// aliases is zero for a command, which never keeps shared pointers.
	aliases aliasCount
}

// RecordState returns the Original of the state behind a pointer.
func RecordState(state any) (o *Original, err error) {
	err = guarded(func() error {
		p, v, err := rootOf(state)
		if err == nil {
			o = recordValue(p, v)
			o.aliases, err = countAliases(p, v)
		}
		return err
	})
	return o, err
}

func recordValue(p *plan, v reflect.Value) *Original {
	f := fingerprinter{fields: map[fieldID]*fieldPrint{}}
	return &Original{plan: p, sum: f.whole(p, v), fields: f.fields}
}

// Check returns an error with a path and a remedy if the state behind the pointer restored differs
// from the original.
func (o *Original) Check(restored any) error {
	return guarded(func() error {
		v := reflect.ValueOf(restored).Elem()
		if hasChanged(o.sum, o.plan, v) {
			return o.describeChange(v)
		}
		return o.aliases.checkKept(o.plan, v)
	})
}

// CheckCommand returns an error with a path and a remedy if decode fills in a command that differs
// from the original. Both arguments are pointers. An error of decode is no error here: the member
// rejects that command with its own message.
func CheckCommand(command any, decode func(into any) error) error {
	p, v, err := rootOf(command)
	if err != nil {
		return err
	}
	return checkCommand(p, v, decode)
}

func checkCommand(p *plan, v reflect.Value, decode func(into any) error) error {
	decoded := reflect.New(p.t)
	if guarded(func() error { return decode(decoded.Interface()) }) != nil {
		return nil
	}
	return checkUnchanged(p, v, decoded.Elem())
}

// Fingerprint hashes the state behind a pointer. Unlike [Hash], it accepts all types, and covers
// unexported fields.
func Fingerprint(state any) (sum uint64, err error) {
	err = guarded(func() error {
		p, v, err := rootOf(state)
		if err == nil {
			sum = fingerprint(p, v)
		}
		return err
	})
	return sum, err
}

// checkUnchanged returns an error if the fingerprints of a value and its decoded copy differ.
func checkUnchanged(p *plan, original, decoded reflect.Value) error {
	return guarded(func() error {
		if hasChanged(fingerprint(p, original), p, decoded) {
			return recordValue(p, original).describeChange(decoded)
		}
		return nil
	})
}

// checkRestored is checkUnchanged for a part of a state, which must also keep its aliases.
func checkRestored(p *plan, original, restored reflect.Value) error {
	if err := checkUnchanged(p, original, restored); err != nil {
		return err
	}
	aliases, err := countAliases(p, original)
	if err != nil {
		return err
	}
	return aliases.checkKept(p, restored)
}

// hasChanged reports whether a decoded value lacks the original's fingerprint. A fingerprint proves
// nothing if it is not repeatable, as with a type of another module that encrypts itself.
func hasChanged(original uint64, p *plan, decoded reflect.Value) bool {
	sum := fingerprint(p, decoded)
	return sum != original && sum == fingerprint(p, decoded)
}

// describeChange returns the error for a decoded value with a different fingerprint. A changed
// field also changes the fields around it, so the error names the innermost one.
func (o *Original) describeChange(decoded reflect.Value) error {
	after := recordValue(o.plan, decoded).fields
	changed := []*fieldPrint{{plan: o.plan}}
	for id, field := range o.fields {
		if other := after[id]; other != nil && other.count == field.count && other.sum != field.sum {
			changed = append(changed, field)
		}
	}
	innermost := slices.MinFunc(changed, func(a, b *fieldPrint) int {
		return cmp.Or(a.nesting()-b.nesting(), len(b.path)-len(a.path), slices.Compare(a.path, b.path))
	})
	remedy := "encode and decode it exactly, or give it that value beforehand"
	if len(innermost.path) > 0 {
		remedy += ", or tag it `raftactor:\"cache\"` if the program recomputes it"
	}
	if innermost.plan.anyPart(func(p *plan) bool { return p.kind == reflect.Interface }) {
		remedy += "; a value in an interface must keep its type"
	}
	return fmt.Errorf("%s comes back changed: %s", typePath(o.plan.name, innermost.path), remedy)
}

// nesting ranks a field by how likely it only surrounds the changed field.
func (f *fieldPrint) nesting() int {
	switch {
	case len(f.path) == 0:
		return 2
	case f.plan.nestsItself():
		return 1
	}
	return 0
}

// typePath formats the names of fields, and "[]" for any element. It omits the middle of a long
// path.
func typePath(root string, names []string) string {
	const kept = 12
	if len(names) > 2*kept {
		names = slices.Concat(names[:kept], []string{"[...]"}, names[len(names)-kept:])
	}
	var b strings.Builder
	b.WriteString(root)
	for _, name := range names {
		if name != "" && name[0] != '[' {
			b.WriteByte('.')
		}
		b.WriteString(name)
	}
	return b.String()
}
