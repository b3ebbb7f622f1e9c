package codec

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// stateRepeatsMax is the allowance for the repetitions of shared values in a state, or in the
// entries of a collection. Older members cannot read what is beyond it.
const stateRepeatsMax = 8 << 20

// labels restores the sharing of pointers and maps: two fields that refer to one job still do after
// a snapshot. Each place has the whole value before a label, so a decoder may skip any of them. If
// that would be too large, only the first place has it, and the others refer to its label.
//
// A first pass finds what is shared. It covers the part of a state outside of the frozen
// collections, or one entry of those, which shares nothing with the rest.
type labels struct {
	isFirstPass bool
	seen        map[reference]int64 // with the size of its encoding
	shared      map[reference]int   // what was seen twice, with its number once that is written
	// size is that of all passes so far, as far as they repeat values.
	size size
	// refers is the decision for the second pass.
	refers bool
	// hasProbed: the first pass has written fields in place of an own encoding.
	hasProbed bool

	prefix string // of the numbers, so that they are unique in the state
	last   int
}

// entrySeparator ends the prefix of the labels for the entries of a frozen collection.
const entrySeparator = "."

func newLabels(prefix string) *labels {
	return &labels{seen: map[reference]int64{}, shared: map[reference]int{}, prefix: prefix}
}

// canBeShared reports whether a value may have a label. A slice only gets one for a reference.
func (p *plan) canBeShared() bool {
	return p.kind == reflect.Pointer && p.elem.t.Size() > 0 || p.kind == reflect.Map ||
		p.form == formCollection || p.kind == reflect.Slice && p.isRecursive
}

// identityOf returns the reference of a value that can be shared. Otherwise its address is 0.
func identityOf(p *plan, v reflect.Value) reference {
	switch {
	case !p.canBeShared() || p.kind == reflect.Slice && v.Len() == 0:
		return reference{}
	case p.form == formCollection:
		return reference{t: p.t, address: slotOf(v).address()}
	}
	return referenceOf(v)
}

// labelled encodes a value of a state that may be shared.
func (e *encoder) labelled(p *plan, v reflect.Value) error {
	l, id := e.labels, identityOf(p, v)
	if l.isFirstPass && id.address != 0 {
		return e.record(id, p, v)
	}
	label, isShared := l.shared[id]
	if !isShared || p.kind == reflect.Slice && !l.refers {
		return e.marked(p, v)
	}
	if label != 0 && l.refers {
		e.buf = append(e.buf, signReference)
		e.nonZeros++
	} else if err := e.marked(p, v); err != nil {
		return err
	}
	if label == 0 {
		l.last++
		label, l.shared[id] = l.last, l.last
	}
	e.note(noteLabel, l.prefix+strconv.Itoa(label))
	return nil
}

// record encodes a value during the first pass, unless it was seen before.
func (e *encoder) record(id reference, p *plan, v reflect.Value) error {
	l := e.labels
	if bytes, isSeen := l.seen[id]; isSeen {
		l.shared[id] = 0
		l.size.repeat(bytes)
		e.buf = append(e.buf, signReference)
		return nil
	}
	before := e.position() + l.size.repeated
	err := e.marked(p, v)
	l.seen[id] = e.position() + l.size.repeated - before
	return err
}

var errShared = errors.New("a part of the value is shared")

// needsFields reports whether the fields of a value must stand in for its own encoding, which has
// no labels. It is for the nodes of a graph. The first pass follows their fields to find out.
func (l *labels) needsFields(p *plan, v reflect.Value) bool {
	if l.isFirstPass {
		l.hasProbed = true
		return true
	}
	e := newEncoder(modeHash, "")
	defer e.release()
	e.reach, e.summaries.shared = toMethods, l.shared
	return len(l.shared) > 0 && e.structure(p, v) != nil
}

// firstPass calls encode, which uses e, and decides about references.
func (l *labels) firstPass(e *encoder, encode func(*encoder) error) error {
	if len(l.seen) > 64 { // clear takes as long as the map has ever been large
		l.seen, l.shared = map[reference]int64{}, map[reference]int{}
	}
	clear(l.seen)
	clear(l.shared)
	repeated := l.size.repeated
	e.labels, l.isFirstPass = l, true
	err := encode(e)
	l.isFirstPass = false
	l.size.distinct += e.position()
	if l.refers = l.size.exceeds(stateRepeatsMax); l.refers {
		l.size.repeated = repeated
	}
	return err
}

func (l *labels) needsSecondPass() bool { return len(l.shared) > 0 || l.hasProbed }

// scan makes the first pass for the encoder's labels, and writes nothing. The second pass reports
// the errors.
func (e *encoder) scan(encode func(*encoder) error) {
	first := e.sibling()
	defer first.release()
	first.sink, first.isInMap = io.Discard, e.isInMap
	_ = e.labels.firstPass(first, encode)
}

// mayShare reports whether a value can have two parts of one type that can be shared.
func mayShare(p *plan, seen map[*plan]bool, isRepeated bool) bool {
	if p.canBeShared() {
		if isRepeated || seen[p] {
			return true
		}
		seen[p] = true
	}
	if p.isRecursive && p.form != formMessage && p.kind != reflect.Pointer {
		return true
	}
	if p.elem != nil {
		return mayShare(p.elem, seen, isRepeated || p.kind != reflect.Pointer)
	}
	return slices.ContainsFunc(p.parts, func(f field) bool {
		return mayShare(f.plan, seen, isRepeated)
	})
}

// labelledValues are the values that a decoder has read, by their labels.
type labelledValues struct {
	// shared are those that replace a later value with their label. An entry of a collection that
	// can be frozen begins with none, so it owns its values even if a map has shared them.
	shared map[string]reflect.Value
	// inState and inEntry are all that a reference may name, by the scope of the label.
	inState, inEntry map[string]reflect.Value
}

// scopeOf returns the map that has a label for references.
func (l *labelledValues) scopeOf(label string) *map[string]reflect.Value {
	if strings.Contains(label, entrySeparator) {
		return &l.inEntry
	}
	return &l.inState
}

// share reads the label after a value, if it has one. It replaces the value by the first with that
// label, unless the program has changed the type of one of the two.
func (d *decoder) share(p *plan, v reflect.Value) error {
	if !p.canBeShared() {
		return nil
	}
	for d.follows(mark) || d.follows(zeroMark[0]) {
		d.next++
	}
	text, err := d.note(noteLabel)
	if text == nil {
		return err
	}
	label := string(text)
	if first, ok := d.labelled.shared[label]; ok && first.Type() == p.t {
		v.Set(first)
		return nil
	}
	if p.kind == reflect.Slice { // an append to one place must not reach another
		v.SetCap(v.Len())
	}
	first := addressable(v)
	for _, m := range []*map[string]reflect.Value{&d.labelled.shared, d.labelled.scopeOf(label)} {
		if *m == nil {
			*m = map[string]reflect.Value{}
		}
		(*m)[label] = first
	}
	return nil
}

// referred decodes a reference after its sign.
func (d *decoder) referred(p *plan, v reflect.Value) error {
	text, err := d.note(noteLabel)
	if err != nil {
		return err
	}
	first, ok := (*d.labelled.scopeOf(string(text)))[string(text)]
	if !ok || first.Type() != p.t {
		return fmt.Errorf("the value is shared with one that this program has not read as a %v: "+
			"it needs all fields that share the value, with one type", p.t)
	}
	v.Set(first)
	return nil
}
