package codec

import (
	"reflect"
	"slices"
	"unsafe"

	"example.com/raftactor/internal/value/codec/schema"
)

// A large state consists of many elements: those of its slices, and the values of its maps and
// collections. This file passes each element to package quick. Fields stay on the general path,
// because the work for a declined value would otherwise be repeated at each level of its structs.

// quickElement encodes the current value with package quick if it is an element of a state, and
// reports whether it has done so.
func (e *encoder) quickElement(p *schema.Plan, v reflect.Value) bool {
	return len(e.Steps) > 0 && !e.IsAtField() && e.quickly(p, v)
}

func (e *encoder) quickly(p *schema.Plan, v reflect.Value) (ok bool) {
	if e.mode != modeState || e.kept != nil || e.byFields != nil {
		return false
	}
	var nonZeros int
	e.buf, nonZeros, ok = quickLayoutOf(p).AppendElement(e.buf, v, e)
	e.nonZeros += nonZeros
	return ok
}

// quickEntry is quickElement for the value of an entry of a frozen collection. If the entry shares
// nothing within itself, it needs no first pass of its labels either.
func (e *encoder) quickEntry(p *schema.Plan, v reflect.Value) bool {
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
	e.labels.size.Distinct += int64(len(e.buf) - start)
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
func (d *decoder) quickElement(p *schema.Plan, v reflect.Value) bool {
	if !d.rules.isState || d.IsAtField() || d.gaps != nil {
		return false
	}
	read := quickLayoutOf(p).DecodeElement(d.Buf[d.Next:], v, d)
	d.Next += read
	return read > 0
}
