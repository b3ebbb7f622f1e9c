package codec

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// stateRepeatsMax limits the bytes that a state, or the entries of one collection, may spend on
// repeating shared values (see size.exceeds). Beyond it, the encoder writes references to the first
// occurrence, which older members cannot read.
const stateRepeatsMax = 8 << 20

// labels preserves the sharing of pointers and maps: two fields that point to one job still do
// after a restore. Normally, each occurrence is written in full and followed by a label, a number
// that identifies the shared value. A decoder may therefore skip any occurrence. If that would be
// too large, only the first occurrence is written in full, and the others are references to its
// label.
//
// A first pass finds the shared values. It covers either the part of a state outside the frozen
// collections, or one entry of a frozen collection, which shares nothing with the rest.
type labels struct {
	isFirstPass bool
	seen        map[trail.Reference]int64 // the size of each value's encoding
	shared      map[trail.Reference]int   // values seen twice; the label's number, once written
	// size accumulates the distinct and the repeated bytes of all first passes so far.
	size trail.Size
	// refers is true if the second pass writes references instead of repeating values.
	refers bool
	// hasProbed is true if the first pass has written a value's fields instead of calling its marshal
	// method. The output of that pass is then not the final encoding.
	hasProbed bool

	prefix string // precedes each label's number, to make it unique in the state
	last   int
}

// entrySeparator ends the prefix of the labels for the entries of a frozen collection.
const entrySeparator = "."

func newLabels(prefix string) *labels {
	return &labels{
		seen: map[trail.Reference]int64{}, shared: map[trail.Reference]int{}, prefix: prefix,
	}
}

// labelled encodes a value of a state. If the value occurs in several places, labelled appends the
// label that identifies it, and may write a reference instead of the value.
func (e *encoder) labelled(p *schema.Plan, v reflect.Value) error {
	l, id := e.labels, schema.IdentityOf(p, v)
	if l.isFirstPass && id.Address != 0 {
		return e.record(id, p, v)
	}
	label, isShared := l.shared[id]
	if !isShared || p.Kind == reflect.Slice && !l.refers {
		return e.marked(p, v)
	}
	if label != 0 && l.refers {
		e.buf = append(e.buf, syntax.SignReference)
		e.nonZeros++
	} else if err := e.marked(p, v); err != nil {
		return err
	}
	if label == 0 {
		l.last++
		label, l.shared[id] = l.last, l.last
	}
	e.note(syntax.NoteLabel, l.prefix+strconv.Itoa(label))
	return nil
}

// record encodes a value during the first pass, unless it was seen before.
func (e *encoder) record(id trail.Reference, p *schema.Plan, v reflect.Value) error {
	l := e.labels
	if bytes, isSeen := l.seen[id]; isSeen {
		l.shared[id] = 0
		l.size.Repeat(bytes)
		e.buf = append(e.buf, syntax.SignReference)
		return nil
	}
	before := e.position() + l.size.Repeated
	err := e.marked(p, v)
	l.seen[id] = e.position() + l.size.Repeated - before
	return err
}

var errShared = errors.New("a part of the value is shared")

// needsFields reports whether a value of a recursive type must be written field by field, instead
// of by its marshal method. That is necessary if it contains shared values, because the method
// cannot write their labels. In the first pass it returns true, so that the pass can find the
// shared values.
func (l *labels) needsFields(p *schema.Plan, v reflect.Value) bool {
	if l.isFirstPass {
		l.hasProbed = true
		return true
	}
	e := newEncoder(modeHash, "")
	defer e.release()
	e.reach, e.summaries.shared = toMethods, l.shared
	return len(l.shared) > 0 && e.structure(p, v) != nil
}

// firstPass runs the first pass by calling encode with e, and decides whether the second pass uses
// references.
func (l *labels) firstPass(e *encoder, encode func(*encoder) error) error {
	if len(l.seen) > 64 { // the cost of clear depends on the map's largest size so far
		l.seen, l.shared = map[trail.Reference]int64{}, map[trail.Reference]int{}
	}
	clear(l.seen)
	clear(l.shared)
	repeated := l.size.Repeated
	e.labels, l.isFirstPass = l, true
	err := encode(e)
	l.isFirstPass = false
	l.size.Distinct += e.position()
	if l.refers = l.size.Exceeds(stateRepeatsMax); l.refers {
		l.size.Repeated = repeated
	}
	return err
}

func (l *labels) needsSecondPass() bool { return len(l.shared) > 0 || l.hasProbed }

// scan runs the first pass for the encoder's labels, and discards the output. It ignores errors,
// which the second pass reports.
func (e *encoder) scan(encode func(*encoder) error) {
	first := e.sibling()
	defer first.release()
	first.sink, first.isInMap, first.slices = io.Discard, e.isInMap, e.slices
	_ = e.labels.firstPass(first, encode)
	e.slices = first.slices // the pass has numbered them
}

// mayShare reports whether a value may contain the same pointer or map twice, judging by its type.
func mayShare(p *schema.Plan, seen map[*schema.Plan]bool, isRepeated bool) bool {
	if p.CanBeShared() {
		if isRepeated || seen[p] {
			return true
		}
		seen[p] = true
	}
	if p.IsRecursive && p.Form != schema.FormMessage && p.Kind != reflect.Pointer {
		return true
	}
	if p.Elem != nil {
		return mayShare(p.Elem, seen, isRepeated || p.Kind != reflect.Pointer)
	}
	return slices.ContainsFunc(p.Parts, func(f schema.Field) bool {
		return mayShare(f.Plan, seen, isRepeated)
	})
}

// labelledValues contains the labelled values that a decoder has read, by their labels.
type labelledValues struct {
	// Both maps contain the first value with each label, which replaces every later value with that
	// label. inEntry is for the labels of the current entry of a collection, and inState for all
	// other labels.
	inState, inEntry map[string]reflect.Value
}

// scopeOf returns the map that contains a label.
func (l *labelledValues) scopeOf(label string) *map[string]reflect.Value {
	if strings.Contains(label, entrySeparator) {
		return &l.inEntry
	}
	return &l.inState
}

// share reads the label after a value, if there is one. It replaces the value with the first value
// that had the same label, unless the program has since changed the type of one of them.
func (d *decoder) share(p *schema.Plan, v reflect.Value) error {
	if !p.CanBeShared() {
		return nil
	}
	d.skipMarks()
	text, err := d.note(syntax.NoteLabel)
	if text == nil {
		return err
	}
	label := string(text)
	scope := d.labelled.scopeOf(label)
	if first, ok := (*scope)[label]; ok && first.Type() == p.Type {
		v.Set(first)
		return nil
	}
	if p.Kind == reflect.Slice { // an append at one place must not affect the others
		v.SetCap(v.Len())
	}
	remember(scope, label, v)
	return nil
}

func (d *decoder) skipMarks() {
	for d.Follows(mark) || d.Follows(zeroMark[0]) {
		d.Next++
	}
}

// remember records the first value with a label.
func remember(scope *map[string]reflect.Value, label string, v reflect.Value) {
	if *scope == nil {
		*scope = map[string]reflect.Value{}
	}
	(*scope)[label] = schema.Addressable(v)
}

// referred decodes a reference to an earlier value. The caller has consumed syntax.SignReference.
func (d *decoder) referred(p *schema.Plan, v reflect.Value) error {
	text, err := d.note(syntax.NoteLabel)
	if err != nil {
		return err
	}
	first, ok := (*d.labelled.scopeOf(string(text)))[string(text)]
	if !ok || first.Type() != p.Type {
		return fmt.Errorf("the value is shared with one that this program has not read as a %v: "+
			"it needs all fields that share the value, with one type", p.Type)
	}
	v.Set(first)
	return nil
}
