package codec

import (
	"reflect"
	"slices"
	"unsafe"
)

// A large state consists of many elements: those of its slices, and the values of its maps and
// collections. This file passes each element to package quick. Fields stay on the general path,
// because the work for a declined value would otherwise be repeated at each level of its structs.

// quickElement encodes the current value with package quick if it is an element of a state, and
// reports whether it has done so.
func (e *encoder) quickElement(p *plan, v reflect.Value) bool {
	return len(e.steps) > 0 && !e.isAtField() && e.quickly(p, v)
}

func (e *encoder) quickly(p *plan, v reflect.Value) (ok bool) {
	if e.mode != modeState || e.kept != nil || e.byFields != nil {
		return false
	}
	var nonZeros int
	e.buf, nonZeros, ok = p.layout().AppendElement(e.buf, v, e)
	e.nonZeros += nonZeros
	return ok
}

// quickEntry is quickElement for the value of an entry of a frozen collection. If the entry shares
// nothing within itself, it needs no first pass of its labels either.
func (e *encoder) quickEntry(p *plan, v reflect.Value) bool {
	if e.labels == nil {
		return e.quickly(p, v)
	}
	start, nonZeros := len(e.buf), e.nonZeros
	e.followed, e.recordsFollowed = e.followed[:0], true
	ok := e.quickly(p, v)
	e.recordsFollowed = false
	slices.Sort(e.followed)
	if !ok || len(slices.Compact(e.followed)) < len(e.followed) {
		e.buf, e.nonZeros = e.buf[:start], nonZeros
		return false
	}
	e.labels.size.distinct += int64(len(e.buf) - start)
	return true
}

// MayFollow implements [quick.StateEncoder]. Only the general path writes labels, and knows the
// entries of a copied map.
func (e *encoder) MayFollow(target unsafe.Pointer) bool {
	if e.recordsFollowed {
		e.followed = append(e.followed, uintptr(target))
		return true
	}
	return e.labels == nil && e.copiedMaps[target] == nil
}

// quickElement decodes the next value with package quick if it is a state or an element of one,
// and reports whether it has done so. Package quick sees only the input that is in the buffer.
func (d *decoder) quickElement(p *plan, v reflect.Value) bool {
	if !d.rules.isState || d.isAtField() || d.gaps != nil {
		return false
	}
	read := p.layout().DecodeElement(d.buf[d.next:], v, d)
	d.next += read
	return read > 0
}
