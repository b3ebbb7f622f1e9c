package value

import (
	"math"
	"reflect"
	"testing"
	"time"
)

// Members of release 0.12 compute these bytes, and compare their checksums with ours.
func TestACorrectedResultIsComparedByItsPlainBytes(t *testing.T) {
	for name, c := range map[string]struct {
		result          any
		whole, compared string
	}{
		"a number": {1.5, "\x001.5", ""},
		"NaN":      {math.NaN(), "\x00#\"NaN\"", "\x01the result cannot be encoded as float64"},
		"an offset with seconds": {
			time.Time{}.In(time.FixedZone("LMT", 3208)),
			"\x00\"0001-01-01T00:54:00+00:54\"", "\x00\"0001-01-01T00:53:28+00:53\"",
		},
	} {
		cell := ResultCells(reflect.TypeOf(c.result)).Get()
		reflect.ValueOf(cell.Pointer).Elem().Set(reflect.ValueOf(c.result))
		whole, compared := EncodingOf(nil).encodeResult(nil, cell, nil)
		if string(whole) != c.whole || string(compared) != c.compared {
			t.Errorf("%s: got %q and %q, want %q and %q", name, whole, compared, c.whole, c.compared)
		}
	}
}
