package codec

import (
	"bytes"
	"reflect"
)

// A MarshalJSON may write the elements of a set in the random order of a Go map. Two encodings of
// one value then differ, and can be compared only regardless of order. For a queue, in contrast,
// the order is part of the content.

const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211

func mix(x uint64) uint64 {
	x = (x ^ x>>32) * fnvPrime
	return (x ^ x>>29) * fnvPrime
}

// sumOfContent is a hash of JSON that does not depend on the order within an object, an array or a
// string of words.
func sumOfContent(data []byte) uint64 {
	type level struct{ members, last uint64 }
	levels := make([]level, 1, 16)
	for i := 0; i < len(data); i++ {
		switch top := &levels[len(levels)-1]; data[i] {
		case '{', '[':
			levels = append(levels, level{})
		case ',':
			*top = level{members: top.members + mix(top.last+1)}
		case '}', ']':
			inner := top.members + mix(top.last+1)
			levels = levels[:len(levels)-1]
			levels[len(levels)-1].last = mix(levels[len(levels)-1].last + inner + uint64(data[i]))
		case '"':
			start := i
			for i++; data[i] != '"'; i++ {
				if data[i] == '\\' {
					i++
				}
			}
			top.last = mix(top.last + sumOfWords(data[start:i]))
		default:
			top.last = (top.last ^ uint64(data[i])) * fnvPrime
		}
	}
	return levels[0].last
}

// sumOfWords is a hash of a text that does not depend on the order of its words.
func sumOfWords(text []byte) (sum uint64) {
	word := uint64(fnvOffset)
	for _, c := range text {
		switch c {
		case ',', ';', '|', ' ', '"', '[', ']', '{', '}':
			sum, word = sum+mix(word), fnvOffset
		default:
			word = (word ^ uint64(c)) * fnvPrime
		}
	}
	return sum + mix(word)
}

// These values record whether a type's methods write in a stable order.
const (
	orderUnknown uint32 = iota
	orderRandom
	orderKept
)

// A Go map of two elements changes its order in only one of eight iterations, so it takes many
// trials to rule out a random order.
const orderTrials, orderTrialBytesMax = 128, 64 << 20

// keepsOrder reports whether a type's marshal method writes elements in a stable order. If so, a
// change of the order counts as a change of the value. data is the encoding of v. The type does not
// reveal the answer, because an ordered map and a set may both contain a Go map, so keepsOrder
// encodes the value repeatedly.
func (p *plan) keepsOrder(v reflect.Value, data []byte) bool {
	if known := p.ordering.Load(); known != orderUnknown {
		return known == orderKept
	}
	first := restoredEncoding(p, data)
	for trial := range orderTrials {
		again, _ := appendOwn(nil, p, v, false)
		if !bytes.Equal(again, data) || !bytes.Equal(restoredEncoding(p, data), first) {
			p.ordering.Store(orderRandom)
			return false
		}
		if trial*len(data) > orderTrialBytesMax {
			return false
		}
	}
	p.ordering.Store(orderKept)
	return true
}

// restoredEncoding decodes data, and encodes the result again with the type's own method. After an
// error, it returns data.
func restoredEncoding(p *plan, data []byte) []byte {
	again := reflect.New(p.t).Elem()
	if decodeJSON(data, p, again, stateRules) != nil {
		return data
	}
	restored, err := appendOwn(nil, p, again, false)
	if err != nil {
		return data
	}
	return restored
}
