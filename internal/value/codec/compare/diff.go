package compare

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"
	"math"
	"math/big"
	"reflect"
	"slices"
	"time"

	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

const quantityPackage = "k8s.io/apimachinery/pkg/api/resource"

// ErrDiffers reports a difference. The Path of the Differ then leads to it.
var ErrDiffers = errors.New("the value has changed")

// A Differ compares two values of one type, and stops with ErrDiffers at the first difference.
type Differ struct {
	Comparer
	trail.Trail
	// IsLoose ignores what plain JSON is known to lose: whether an empty value is nil, time zones,
	// white space, and the precision of a big.Float.
	IsLoose bool
	// TrustsGraphs makes the differ compare the encodings of a recursive type with marshal and
	// unmarshal methods (see HasOwnGraph), as it does for a type with unexported fields.
	TrustsGraphs bool
	// isInOpaque is true while the differ is inside a value that it compares through the type's
	// marshal method: see opaque.
	isInOpaque bool

	// Seen contains the pairs of references that were already compared. It covers only recursive
	// types, unless RemembersAll is set.
	Seen         map[[2]trail.Reference]bool
	RemembersAll bool
}

func differsUnless(isSame bool) error {
	if isSame {
		return nil
	}
	return ErrDiffers
}

// Child compares two values that the step s leads to.
func (d *Differ) Child(s trail.Step, p *schema.Plan, a, b reflect.Value) error {
	err := d.Push(s)
	switch {
	case err != nil:
	case d.IsStackFull():
		err = trail.OnNewStack(func() error { return d.Value(p, a, b) })
	default:
		err = d.Value(p, a, b)
	}
	if err == nil {
		d.Pop()
	}
	return err
}

// Value compares two values at the current path.
func (d *Differ) Value(p *schema.Plan, a, b reflect.Value) error {
	switch {
	case p.Form == schema.FormCollection:
		return d.collections(p, schema.SlotOf(a).Filled(), schema.SlotOf(b).Filled())
	case p.Form != schema.FormKind:
		return differsUnless(d.isSameLeaf(p, a, b))
	case p.IsOwn && !p.IsOpen, d.TrustsGraphs && !d.isInOpaque && p.HasOwnGraph():
		return d.opaque(p, a, b)
	}
	return d.structure(p, a, b)
}

func (d *Differ) isSameLeaf(p *schema.Plan, a, b reflect.Value) bool {
	switch p.Form {
	case schema.FormTime:
		x, y := *schema.PointerTo[time.Time](a), *schema.PointerTo[time.Time](b)
		return x.Round(0).Equal(y) && (d.IsLoose || IsSameZone(x, y))
	case schema.FormBigFloat:
		x, y := schema.PointerTo[big.Float](a), schema.PointerTo[big.Float](b)
		return d.IsLoose && x.Text('g', -1) == y.Text('g', -1) ||
			x.Cmp(y) == 0 && x.Prec() == y.Prec() && x.Mode() == y.Mode()
	case schema.FormMessage:
		x, errA := message.Blanks(a)
		y, errB := message.Blanks(b)
		return errA == nil && errB == nil && (d.IsLoose || slices.Equal(x, y)) &&
			message.Equal(message.Of(a), message.Of(b))
	case schema.FormNumber:
		return a.String() == b.String() || d.IsLoose && a.String()+b.String() == "0"
	case schema.FormRaw:
		if d.IsLoose {
			return d.isSameEncoding(p, a, b)
		}
	}
	return bytes.Equal(a.Bytes(), b.Bytes()) && (d.IsLoose || a.IsNil() == b.IsNil())
}

// opaque compares two values that only their type's marshal and unmarshal methods can restore. It
// compares their encodings and exported fields, and leaves their unexported fields to the
// fingerprint.
func (d *Differ) opaque(p *schema.Plan, a, b reflect.Value) error {
	wasLoose, wasInOpaque := d.IsLoose, d.isInOpaque
	d.IsLoose, d.isInOpaque = true, true
	compare := d.parts
	if p.IsOpen {
		compare = d.structure
	}
	if err := compare(p, a, b); err != nil {
		return err
	}
	d.IsLoose, d.isInOpaque = wasLoose, wasInOpaque
	return differsUnless(d.hasSameContent(p, a, b))
}

// hasSameContent reports whether a type's marshal method writes the same for two values. The order
// counts only if the method keeps one.
func (d *Differ) hasSameContent(p *schema.Plan, a, b reflect.Value) bool {
	x, errX := d.Marshal(p, a)
	y, errY := d.Marshal(p, b)
	switch {
	case (errX == nil) != (errY == nil):
		return false
	case bytes.Equal(x, y):
		return true
	case digest.OfContent(x) == digest.OfContent(y):
		return !d.keepsOrder(p, a, x)
	case digest.OfContent(withoutEmptyParts(x)) == digest.OfContent(withoutEmptyParts(y)):
		return true
	}
	return !d.isSameEncoding(p, a, a) // the encoding is not repeatable
}

func (d *Differ) isSameEncoding(p *schema.Plan, a, b reflect.Value) bool {
	x, errA := d.Marshal(p, a)
	y, errB := d.Marshal(p, b)
	return (errA == nil) == (errB == nil) && digest.OfContent(x) == digest.OfContent(y)
}

func (d *Differ) structure(p *schema.Plan, a, b reflect.Value) error {
	switch p.Kind {
	case reflect.Struct:
		return d.parts(p, a, b)
	case reflect.Array:
		return d.elements(p, a, b)
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return d.references(p, a, b)
	case reflect.Float32, reflect.Float64:
		x, y := a.Float(), b.Float()
		return differsUnless(x == y && (d.IsLoose || math.Signbit(x) == math.Signbit(y)) ||
			math.IsNaN(x) && math.IsNaN(y))
	case reflect.Interface, reflect.Func:
		return differsUnless(reflect.DeepEqual(a.Interface(), b.Interface()))
	}
	return differsUnless(a.Equal(b))
}

func (d *Differ) parts(p *schema.Plan, a, b reflect.Value) error {
	for i := range p.Parts {
		f := &p.Parts[i]
		if f.IsCache || f.GoName == "Format" && p.Type.PkgPath() == quantityPackage {
			continue
		}
		x, y := schema.Find(a, f.Index), schema.Find(b, f.Index)
		if err := d.Child(trail.Step{Name: f.GoName}, f.Plan, x, y); err != nil {
			return err
		}
	}
	return nil
}

func (d *Differ) references(p *schema.Plan, a, b reflect.Value) error {
	if p.Kind != reflect.Pointer && d.IsLoose && a.Len() == 0 {
		return differsUnless(b.Len() == 0)
	}
	if a.IsNil() || b.IsNil() {
		return differsUnless(a.IsNil() == b.IsNil())
	}
	switch {
	case (p.IsRecursive || d.RemembersAll) && d.isSeen(a, b):
		return nil
	case p.Kind == reflect.Slice:
		return d.elements(p, a, b)
	case p.Kind == reflect.Map:
		return d.entries(p, d.SortedEntries(p, a), d.SortedEntries(p, b))
	case p.Elem.Kind == reflect.Pointer:
		return d.Child(trail.Step{Index: -1}, p.Elem, a.Elem(), b.Elem())
	}
	return d.Value(p.Elem, a.Elem(), b.Elem())
}

// isSeen records a pair of references, and reports whether it was recorded before.
func (d *Differ) isSeen(a, b reflect.Value) bool {
	pair := [2]trail.Reference{trail.ReferenceOf(a), trail.ReferenceOf(b)}
	if d.Seen[pair] {
		return true
	}
	if d.Seen == nil {
		d.Seen = map[[2]trail.Reference]bool{}
	}
	d.Seen[pair] = true
	return false
}

func (d *Differ) elements(p *schema.Plan, a, b reflect.Value) error {
	for i := range min(a.Len(), b.Len()) {
		if err := d.Child(trail.Step{Index: i}, p.Elem, a.Index(i), b.Index(i)); err != nil {
			return err
		}
	}
	return differsUnless(a.Len() == b.Len())
}

// An entrySeq yields keys and values.
type entrySeq = iter.Seq2[reflect.Value, reflect.Value]

func (d *Differ) collections(p *schema.Plan, a, b schema.Collection) error {
	if a == nil || b == nil {
		return differsUnless(a == b)
	}
	return d.entries(p, a.Entries, b.Entries)
}

// entries compares the entries of two maps or collections, which are in the same order.
func (d *Differ) entries(p *schema.Plan, a, b entrySeq) error {
	next, stop := iter.Pull2(b)
	defer stop()
	for key, value := range a {
		otherKey, otherValue, ok := next()
		var err error
		if !ok {
			err = errors.Join(d.Push(trail.Step{Key: key}), ErrDiffers)
		} else if err = d.Child(trail.Step{Key: key}, p.Key, key, otherKey); err == nil {
			err = d.Child(trail.Step{Key: key}, p.Elem, value, otherValue)
		}
		if err != nil {
			d.KeepKeys()
			return err
		}
	}
	if key, _, ok := next(); ok {
		return errors.Join(d.Push(trail.Step{Key: schema.Addressable(key)}), ErrDiffers)
	}
	return nil
}

// withoutEmptyParts returns a JSON document in which empty arrays and objects are null, and objects
// have no fields that are null.
func withoutEmptyParts(data []byte) []byte {
	var document any
	d := json.NewDecoder(bytes.NewReader(data))
	if d.UseNumber(); d.Decode(&document) != nil {
		return data
	}
	pruned, _ := json.Marshal(prune(document))
	return pruned
}

func prune(document any) any {
	switch document := document.(type) {
	case map[string]any:
		for name, value := range document {
			if document[name] = prune(value); document[name] == nil {
				delete(document, name)
			}
		}
		if len(document) == 0 {
			return nil
		}
	case []any:
		for i, value := range document {
			document[i] = prune(value)
		}
		if len(document) == 0 {
			return nil
		}
	}
	return document
}

// IsSameZone reports whether two times of the same instant have the same zone and offset. It does
// not compare the rules of a zone, which an update of the database may have changed.
func IsSameZone(a, b time.Time) bool {
	_, offsetA := a.Zone()
	_, offsetB := b.Zone()
	return offsetA == offsetB &&
		(a.Location().String() == b.Location().String() || IsAlwaysUTC(a) && IsAlwaysUTC(b))
}

// IsAlwaysUTC reports whether the zone of a time behaves as UTC does.
func IsAlwaysUTC(t time.Time) bool {
	_, offset := t.Zone()
	start, end := t.ZoneBounds()
	return offset == 0 && start.IsZero() && end.IsZero()
}
