package compare

import (
	"bytes"
	"reflect"
	"sync/atomic"

	"example.com/raftactor/internal/value/codec/schema"
)

// A MarshalJSON may write the elements of a set in the random order of a Go map. Two encodings of
// one value then differ, and can be compared only regardless of order. For a queue, in contrast,
// the order is part of the content.

// These values record whether a type's methods write in a stable order.
const (
	orderUnknown uint32 = iota
	orderRandom
	orderKept
)

var orderings = schema.NewCache[*atomic.Uint32]()

// A Go map of two elements changes its order in only one of eight iterations, so it takes many
// trials to rule out a random order.
const orderTrials, orderTrialBytesMax = 128, 64 << 20

// keepsOrder reports whether a type's marshal method writes elements in a stable order. If so, a
// change of the order counts as a change of the value. data is the encoding of v. The type does not
// reveal the answer, because an ordered map and a set may both contain a Go map, so keepsOrder
// encodes the value repeatedly.
func (c Comparer) keepsOrder(p *schema.Plan, v reflect.Value, data []byte) bool {
	ordering := orderings.Of(p, func(*schema.Plan) *atomic.Uint32 { return new(atomic.Uint32) })
	if known := ordering.Load(); known != orderUnknown {
		return known == orderKept
	}
	first := c.RestoredEncoding(p, data)
	for trial := range orderTrials {
		again, _ := c.Marshal(p, v)
		if !bytes.Equal(again, data) || !bytes.Equal(c.RestoredEncoding(p, data), first) {
			ordering.Store(orderRandom)
			return false
		}
		if trial*len(data) > orderTrialBytesMax {
			return false
		}
	}
	ordering.Store(orderKept)
	return true
}

// RestoredEncoding decodes data, and encodes the result again with the type's own method. After an
// error, it returns data.
func (c Comparer) RestoredEncoding(p *schema.Plan, data []byte) []byte {
	again := reflect.New(p.Type).Elem()
	if c.Unmarshal(data, p, again) != nil {
		return data
	}
	restored, err := c.Marshal(p, again)
	if err != nil {
		return data
	}
	return restored
}
