package codec

import (
	"io"
	"reflect"
	"strconv"
)

// labels restores the sharing of pointers and maps: two fields that refer to one job still do after
// a snapshot. Each place has the whole value after a label, so a decoder may skip any of them.
type labels struct {
	seen map[identity]struct{}
	// shared has what was seen twice, with its label once that is written.
	shared map[identity]int
	last   int
}

// An identity is a pointer or a map. It is smaller than a reference: a state may have millions.
type identity struct {
	t       reflect.Type
	address uintptr
}

// canBeShared reports whether a value that a step leads to may have a label.
func canBeShared(s step, p *plan) bool {
	return s.index >= 0 && (p.kind == reflect.Map || p.kind == reflect.Pointer && p.elem.t.Size() > 0)
}

// label records a pointer or a map during the first pass. During the second, it writes the label.
func (e *encoder) label(v reflect.Value) {
	l, id := e.labels, identity{v.Type(), v.Pointer()}
	if l.seen != nil {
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
	e.buf = append(strconv.AppendInt(append(e.buf, signLabel), int64(label), 10), ':')
}

func newLabels() *labels {
	return &labels{seen: map[identity]struct{}{}, shared: map[identity]int{}}
}

// endFirstPass reports whether anything is shared, so that a second pass is necessary.
func (l *labels) endFirstPass() bool {
	l.seen = nil
	return len(l.shared) > 0
}

// labelsOf makes the first pass over a state without collections.
func labelsOf(p *plan, v reflect.Value) (*labels, error) {
	e := newEncoder(modeState, p.t.String())
	defer e.release()
	e.sink, e.labels = io.Discard, newLabels()
	err := e.whole(p, v)
	e.labels.endFirstPass()
	return e.labels, e.wrap("encoding", err)
}

// labeled decodes a value after the sign of a label. It reuses the first value with that label,
// unless the program has changed the type of one of the two.
func (d *decoder) labeled(p *plan, v reflect.Value) error {
	label, err := d.label()
	if err != nil {
		return err
	}
	if first, ok := d.shared[label]; ok && first.Type() == p.t {
		v.Set(first)
		_, err := d.skip()
		return err
	}
	if err := d.value(p, v); err != nil || p.kind != reflect.Map && p.kind != reflect.Pointer {
		return err
	}
	if d.shared == nil {
		d.shared = map[string]reflect.Value{}
	}
	d.shared[label] = addressable(v)
	return nil
}

func (d *decoder) label() (string, error) {
	number, err := d.number()
	if err != nil {
		return "", err
	}
	label := string(number)
	return label, d.expect(':')
}
