package codec

import (
	"iter"
	"reflect"
	"slices"
	"strings"

	"example.com/raftactor/internal/value/codec/compare"
	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// comparer compares values by this package's encoding.
var comparer = compare.Comparer{Encoding: ownEncoding{}}

// ownEncoding implements [compare.Encoding].
type ownEncoding struct{}

func (ownEncoding) Marshal(p *schema.Plan, v reflect.Value) ([]byte, error) {
	if text := invalidAddressText(v); text != "" {
		return literal.AppendString(nil, text), nil
	}
	return appendOwn(nil, p, v, false)
}

func (ownEncoding) Unmarshal(data []byte, p *schema.Plan, v reflect.Value) error {
	return decodeJSON(data, p, v, stateRules)
}

func (ownEncoding) Zero(p *schema.Plan) []byte { return ownZeroOf(p) }

// SortedEntries lets the differ compare two maps without looking keys up. A lookup would miss an
// equal key that contains a pointer, such as a time.Time.
func (ownEncoding) SortedEntries(
	p *schema.Plan, v reflect.Value,
) iter.Seq2[reflect.Value, reflect.Value] {
	type entry struct {
		text       string
		key, value reflect.Value
	}
	e := newEncoder(modeHash, "")
	defer e.release()
	entries := make([]entry, 0, v.Len())
	for iter := v.MapRange(); iter.Next(); {
		key := schema.Addressable(iter.Key())
		text, _ := e.keyText(p.Key, key) // after an error, the order is random
		entries = append(entries, entry{text.text, key, schema.Addressable(iter.Value())})
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if order := strings.Compare(a.text, b.text); order != 0 {
			return order
		}
		return compareExactly(p.Key, a.key, b.key)
	})
	return func(yield func(key, value reflect.Value) bool) {
		for _, m := range entries {
			if !yield(m.key, m.value) {
				return
			}
		}
	}
}

// restore returns the copy of a value that its own methods make.
func restore(v schema.Typed) (copied reflect.Value, ok bool) {
	copied = reflect.New(v.Plan.Type).Elem()
	data, err := appendOwn(nil, v.Plan, v.Value, false)
	return copied, err == nil && decodeJSON(data, v.Plan, copied, stateRules) == nil
}

// Diff returns the path of a difference between two states, or "" if they are the same. It compares
// the unexported fields of a type with its own encoding through that encoding.
func Diff(a, b any) (path string) {
	p, before, errA := rootOf(a)
	q, after, errB := rootOf(b)
	if errA != nil || errB != nil || p.Type != q.Type {
		return "(the type)"
	}
	d := compare.Differ{Comparer: comparer, TrustsGraphs: true, RemembersAll: true}
	d.Start(p.Type.String(), trail.StateDepthMax)
	if d.Value(p, before, after) != nil {
		return d.Path()
	}
	return ""
}

// Fingerprint hashes the state behind a pointer. Unlike [Hash], it accepts all types, and covers
// unexported fields.
func Fingerprint(state any) (sum uint64, err error) {
	err = trail.Guarded(func() error {
		p, v, err := rootOf(state)
		if err == nil {
			sum = comparer.Fingerprint(p, v)
		}
		return err
	})
	return sum, err
}

// RecordState returns the Original of the state behind a pointer.
func RecordState(state any) (o *compare.Original, err error) {
	err = trail.Guarded(func() error {
		p, v, err := rootOf(state)
		if err == nil {
			o, err = comparer.Record(p, v)
		}
		return err
	})
	return o, err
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

func checkCommand(p *schema.Plan, v reflect.Value, decode func(into any) error) error {
	decoded := reflect.New(p.Type)
	if trail.Guarded(func() error { return decode(decoded.Interface()) }) != nil {
		return nil
	}
	return comparer.CheckUnchanged(p, v, decoded.Elem())
}
