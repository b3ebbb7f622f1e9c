package compare

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// An Original records a value, so that a decoded copy can be compared with it even after the value
// has changed. It is immutable.
type Original struct {
	comparer Comparer
	plan     *schema.Plan
	sum      uint64
	fields   map[fieldID]*fieldPrint
	// aliases is zero for a command, which never keeps shared pointers.
	aliases alias.Count
}

// Record returns the Original of a state.
func (c Comparer) Record(p *schema.Plan, v reflect.Value) (o *Original, err error) {
	o = c.recordValue(p, v)
	o.aliases, err = alias.CountIn(p, v)
	return o, err
}

func (c Comparer) recordValue(p *schema.Plan, v reflect.Value) *Original {
	f := fingerprinter{Comparer: c, fields: map[fieldID]*fieldPrint{}}
	return &Original{comparer: c, plan: p, sum: f.whole(p, v), fields: f.fields}
}

// Check returns an error with a path and a remedy if the state behind the pointer restored differs
// from the original.
func (o *Original) Check(restored any) error {
	return trail.Guarded(func() error {
		v := reflect.ValueOf(restored).Elem()
		if o.comparer.HasChanged(o.sum, o.plan, v) {
			return o.describeChange(v)
		}
		return o.aliases.CheckKept(o.plan, v)
	})
}

// CheckUnchanged returns an error if the fingerprints of a value and its decoded copy differ.
func (c Comparer) CheckUnchanged(p *schema.Plan, original, decoded reflect.Value) error {
	return trail.Guarded(func() error {
		if c.HasChanged(c.Fingerprint(p, original), p, decoded) {
			return c.recordValue(p, original).describeChange(decoded)
		}
		return nil
	})
}

// CheckRestored is CheckUnchanged for a part of a state, which must also keep its aliases.
func (c Comparer) CheckRestored(p *schema.Plan, original, restored reflect.Value) error {
	if err := c.CheckUnchanged(p, original, restored); err != nil {
		return err
	}
	aliases, err := alias.CountIn(p, original)
	if err != nil {
		return err
	}
	return aliases.CheckKept(p, restored)
}

// HasChanged reports whether a decoded value lacks the original's fingerprint. A fingerprint proves
// nothing if it is not repeatable, as with a type of another module that encrypts itself.
func (c Comparer) HasChanged(original uint64, p *schema.Plan, decoded reflect.Value) bool {
	sum := c.Fingerprint(p, decoded)
	return sum != original && sum == c.Fingerprint(p, decoded)
}

// describeChange returns the error for a decoded value with a different fingerprint. A changed
// field also changes the fields around it, so the error names the innermost one.
func (o *Original) describeChange(decoded reflect.Value) error {
	after := o.comparer.recordValue(o.plan, decoded).fields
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
	if innermost.plan.AnyPart(func(p *schema.Plan) bool { return p.Kind == reflect.Interface }) {
		remedy += "; a value in an interface must keep its type"
	}
	return fmt.Errorf("%s comes back changed: %s", typePath(o.plan.Name, innermost.path), remedy)
}

// nesting ranks a field by how likely it only surrounds the changed field.
func (f *fieldPrint) nesting() int {
	switch {
	case len(f.path) == 0:
		return 2
	case f.plan.NestsItself():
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

var mayBeChanged = schema.NewCache[bool]()

// MayChange reports whether JSON may change a value in a way that only a fingerprint notices.
func MayChange(p *schema.Plan) bool { return mayBeChanged.Of(p, hasUnprovenParts) }

func hasUnprovenParts(p *schema.Plan) bool {
	return p.AnyPart(func(p *schema.Plan) bool {
		a := p.Anatomy()
		if p.IsOwn && !hasKnownMethods(p) {
			return true
		}
		isWritten := func(f schema.Field) bool { return f.IsIndirect && !f.OmitsEmpty && !f.OmitsZero }
		if a.EmbedsPointer && !slices.ContainsFunc(p.Fields, isWritten) { // it may arrive as nil
			return true
		}
		return slices.ContainsFunc(a.Members, func(m schema.Member) bool {
			return m.AsksIsZero && !hasKnownMethods(schema.PlanOf(schema.PointedAt(m.Plan.Type)))
		})
	})
}

// hasKnownMethods reports whether a type's own encoding is all that counts as its value.
func hasKnownMethods(p *schema.Plan) bool {
	return p.Anatomy().Nature == schema.NatureSealed || p.Form == schema.FormTime ||
		p.Form == schema.FormRaw || p.Form == schema.FormMessage
}
