package codec

import (
	"io"
	"reflect"
	"slices"
	"strconv"
)

// labels restores the sharing of pointers and maps: two fields that refer to one job still do after
// a snapshot. Each place has the whole value before a label, so a decoder may skip any of them.
//
// A first pass finds what is shared. It covers the part of a state outside of the frozen
// collections, or one entry of those, which shares nothing with the rest.
type labels struct {
	isFirstPass bool
	seen        map[identity]struct{}
	shared      map[identity]int // what was seen twice, with its number once that is written

	prefix string // of the numbers, so that they are unique in the state
	last   int
}

// An identity is a pointer, a map or a collection. It is smaller than a reference: a state may have
// millions.
type identity struct {
	t       reflect.Type
	address uintptr
}

// canBeShared reports whether a value may have a label.
func (p *plan) canBeShared() bool {
	return p.kind == reflect.Pointer && p.elem.t.Size() > 0 || p.kind == reflect.Map ||
		p.form == formCollection
}

// label records a value during the first pass. During the second, it writes the label.
func (e *encoder) label(p *plan, v reflect.Value) {
	l, id := e.labels, identity{t: p.t}
	if p.form == formCollection {
		id.address = slotOf(v).address()
	} else if p.canBeShared() {
		id.address = v.Pointer()
	}
	if id.address == 0 {
		return
	}
	if l.isFirstPass {
		before := len(l.seen)
		if l.seen[id] = struct{}{}; len(l.seen) == before {
			l.shared[id] = 0
		}
		return
	}
	label, isShared := l.shared[id]
	if !isShared {
		return
	}
	if label == 0 {
		l.last++
		label, l.shared[id] = l.last, l.last
	}
	e.note(noteLabel, l.prefix+strconv.Itoa(label))
}

func newLabels(prefix string) *labels {
	return &labels{seen: map[identity]struct{}{}, shared: map[identity]int{}, prefix: prefix}
}

// scan makes the first pass for the encoder's labels, and writes nothing. The second pass reports
// the errors.
func (e *encoder) scan(encode func(*encoder) error) {
	l := e.labels
	clear(l.seen)
	clear(l.shared)
	first := newEncoder(modeState, "")
	defer first.release()
	first.sink, first.labels, first.isInMap, l.isFirstPass = io.Discard, l, e.isInMap, true
	_ = encode(first)
	l.isFirstPass = false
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

// share reads the label after a value, if it has one. It replaces the value by the first with that
// label, unless the program has changed the type of one of the two.
func (d *decoder) share(p *plan, v reflect.Value) error {
	if !p.canBeShared() {
		return nil
	}
	for d.follows(mark) || d.follows(zeroMark[0]) {
		d.next++
	}
	label, err := d.note(noteLabel)
	if label == nil {
		return err
	}
	if first, ok := d.shared[string(label)]; ok && first.Type() == p.t {
		v.Set(first)
		return nil
	}
	if d.shared == nil {
		d.shared = map[string]reflect.Value{}
	}
	d.shared[string(label)] = addressable(v)
	return nil
}
