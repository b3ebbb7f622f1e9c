package compare

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"math/big"
	"net/url"
	"reflect"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

// A fingerprinter hashes a value by its anatomy, and so without the program's methods. Equal values
// have equal fingerprints in all processes of one program. A fingerprint ignores the zones of
// times, the sign of zero, whether an empty map or slice is nil, and whether a pointer is shared.
// Zero and empty values have the fingerprint 0.
type fingerprinter struct {
	Comparer
	// known contains the fingerprints of references, and inProgress for those on the current path.
	known map[trail.Reference]uint64
	depth int
	// postponed contains the references that were met below trail.SegmentDepthMax.
	postponed []schema.Typed
	// fields, if not nil, gets a fingerprint for each field of each struct type. path then contains
	// the names that lead to the current value.
	fields map[fieldID]*fieldPrint
	path   []string
}

const inProgress = 1

type fieldID struct {
	t     reflect.Type
	index int
}

// A fieldPrint sums up the values that one field has in all structs of its type.
type fieldPrint struct {
	sum   uint64
	count int
	// path leads to the first of these structs, and ends with the field.
	path []string
	plan *schema.Plan
}

// Fingerprint hashes a value, including its unexported fields.
func (c Comparer) Fingerprint(p *schema.Plan, v reflect.Value) uint64 {
	f := fingerprinter{Comparer: c}
	return f.whole(p, v)
}

func (f *fingerprinter) whole(p *schema.Plan, v reflect.Value) uint64 {
	sum := f.value(p, v)
	for i := 0; i < len(f.postponed); i++ {
		sum += digest.Placed(uint64(i), f.value(f.postponed[i].Plan, f.postponed[i].Value))
	}
	return sum
}

func sumOfFloat(f float64) uint64 {
	if math.IsNaN(f) {
		f = math.NaN()
	}
	if f == 0 {
		return 0
	}
	return math.Float64bits(f)
}

func (f *fingerprinter) child(name string, p *schema.Plan, v reflect.Value) uint64 {
	if f.fields != nil {
		f.path = append(f.path, name)
		defer func() { f.path = f.path[:len(f.path)-1] }()
	}
	f.depth++
	sum := f.value(p, v)
	f.depth--
	return sum
}

func (f *fingerprinter) value(p *schema.Plan, v reflect.Value) uint64 {
	if !p.IsBare && p.Anatomy().Nature != schema.NatureParts {
		return f.leaf(p, v)
	}
	switch {
	case p.Kind == reflect.String:
		return digest.OfString(v.String())
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return sumOfFloat(v.Float())
	case v.CanComplex():
		return digest.Scramble(sumOfFloat(real(v.Complex()))) + sumOfFloat(imag(v.Complex()))
	case p.Form == schema.FormCollection:
		return f.collection(p, schema.SlotOf(v).Filled())
	case p.Kind == reflect.Struct:
		return f.members(p, v)
	case p.Kind == reflect.Array:
		return f.elements(p, v)
	case v.IsZero():
		return 0
	case p.Form == schema.FormBytes:
		return digest.OfBytes(v.Bytes())
	case p.Kind == reflect.Interface:
		inner := schema.PlanOf(v.Elem().Type())
		sum := f.child("", inner, schema.Addressable(v.Elem()))
		return digest.Placed(digest.OfString(inner.Name), sum)
	case p.Elem != nil:
		return f.reference(p, v)
	}
	return 1 // true, a function, a channel or an unsafe.Pointer
}

func (f *fingerprinter) leaf(p *schema.Plan, v reflect.Value) uint64 {
	switch p.Anatomy().Nature {
	case schema.NatureTime:
		t := schema.PointerTo[time.Time](v)
		return digest.Scramble(uint64(t.Unix()-time.Time{}.Unix())) + uint64(t.Nanosecond())
	case schema.NatureText:
		if p.Type == reflect.TypeFor[time.Location]() {
			return sumOfZone(schema.PointerTo[time.Location](v).String())
		}
		return digest.OfString(schema.PointerTo[url.URL](v).String())
	case schema.NatureBinary:
		return sumOfBinary(v)
	case schema.NatureSyncMap:
		entries := maps.Collect(schema.PointerTo[sync.Map](v).Range)
		return f.entries(schema.PlanOf(reflect.TypeOf(entries)), reflect.ValueOf(entries))
	case schema.NatureNone:
		return 0
	}
	switch p.Form {
	case schema.FormMessage:
		data, _ := message.Canonical(p, v)
		return digest.OfBytes(data)
	case schema.FormBigFloat:
		return sumOfNumber(schema.PointerTo[big.Float](v).Text('g', -1))
	case schema.FormNumber:
		return sumOfNumber(v.String())
	}
	return f.sumOfEncoding(p, v)
}

func sumOfZone(name string) uint64 {
	if name == "UTC" { // which nil means, too
		return 0
	}
	return digest.OfString(name)
}

func sumOfNumber(text string) uint64 {
	if text == "0" {
		return 0
	}
	return digest.OfString(text)
}

// sumOfEncoding hashes what the marshal method of a type writes.
func (c Comparer) sumOfEncoding(p *schema.Plan, v reflect.Value) uint64 {
	data, err := c.Marshal(p, v)
	if err != nil || bytes.Equal(data, c.Zero(p)) ||
		p.Form != schema.FormRaw && slices.Contains([]string{"null", "{}", "[]"}, string(data)) {
		return 0
	}
	return digest.OfContent(data)
}

func (f *fingerprinter) members(p *schema.Plan, v reflect.Value) (sum uint64) {
	if f.isForeignNull(p, v) {
		return 0
	}
	a := p.Anatomy()
	for i := range a.Members {
		m := &a.Members[i]
		part := f.child(m.Name, m.Plan, schema.FieldOf(v, m.Index))
		if part != 0 {
			sum += digest.Placed(uint64(m.Index), part)
		}
		if f.fields != nil {
			f.record(p, m, part)
		}
	}
	if a.HasSecrets {
		sum += digest.Scramble(f.secrets(p, v))
	}
	return sum
}

func (f *fingerprinter) record(p *schema.Plan, m *schema.Member, sum uint64) {
	id := fieldID{p.Type, m.Index}
	field := f.fields[id]
	if field == nil {
		field = &fieldPrint{path: append(slices.Clone(f.path), m.Name), plan: m.Plan}
		f.fields[id] = field
	}
	field.sum += digest.Scramble(sum)
	field.count++
}

// reference hashes a pointer, a slice or a map that is not nil.
func (f *fingerprinter) reference(p *schema.Plan, v reflect.Value) uint64 {
	if !p.IsRecursive && (p.Kind == reflect.Slice || !p.Elem.HoldsReferences()) {
		return f.target(p, v)
	}
	if f.depth >= trail.SegmentDepthMax {
		f.postponed = append(f.postponed, schema.Typed{Plan: p, Value: schema.Addressable(v)})
		return inProgress
	}
	return f.once(trail.ReferenceOf(v), func() uint64 { return f.target(p, v) })
}

// once returns the result of hash, which it calls only at the first visit of a reference.
func (f *fingerprinter) once(id trail.Reference, hash func() uint64) uint64 {
	sum, ok := f.known[id]
	if !ok {
		if f.known == nil {
			f.known = map[trail.Reference]uint64{}
		}
		f.known[id] = inProgress
		sum = hash()
		f.known[id] = sum
	}
	return sum
}

func (f *fingerprinter) target(p *schema.Plan, v reflect.Value) uint64 {
	switch p.Kind {
	case reflect.Map:
		return f.entries(p, v)
	case reflect.Slice:
		return f.elements(p, v) + digest.Scramble(uint64(v.Len()))
	}
	sum, a := f.child("", p.Elem, v.Elem()), p.Elem.Anatomy()
	if sum == 0 && (a.IsForeign || a.Nature != schema.NatureParts) {
		return 0 // methods commonly allocate a lock, a list or a number in place of nil
	}
	return digest.Placed(0, sum)
}

func (f *fingerprinter) elements(p *schema.Plan, v reflect.Value) (sum uint64) {
	for i := range v.Len() {
		if part := f.child("[]", p.Elem, v.Index(i)); part != 0 {
			sum += digest.Placed(uint64(i), part)
		}
	}
	return sum
}

func (f *fingerprinter) entries(p *schema.Plan, v reflect.Value) (sum uint64) {
	type entry struct {
		key   uint64
		value reflect.Value
	}
	var sorted []entry
	key, value := reflect.New(p.Key.Type).Elem(), reflect.New(p.Elem.Type).Elem()
	for iter := v.MapRange(); iter.Next(); {
		key.SetIterKey(iter)
		value.SetIterValue(iter)
		if position := f.child("[key]", p.Key, key); p.IsRecursive {
			sorted = append(sorted, entry{position, schema.Addressable(value)})
		} else {
			sum += digest.Placed(position, f.child("[]", p.Elem, value))
		}
	}
	// The fingerprint of a cycle depends on where the walk enters it.
	slices.SortFunc(sorted, func(a, b entry) int { return cmp.Compare(a.key, b.key) })
	for _, e := range sorted {
		sum += digest.Placed(e.key, f.child("[]", p.Elem, e.value))
	}
	return sum
}

func (f *fingerprinter) collection(p *schema.Plan, c schema.Collection) uint64 {
	if c == nil {
		return 0
	}
	return f.once(trail.ReferenceOf(reflect.ValueOf(c)), func() (sum uint64) {
		for key, value := range c.Entries {
			sum += digest.Placed(f.child("[key]", p.Key, key), f.child("[]", p.Elem, value))
		}
		return sum
	})
}
