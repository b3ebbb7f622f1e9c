package compare

import (
	"iter"
	"reflect"

	"example.com/raftactor/internal/value/codec/schema"
)

// An Encoding gives a [Comparer] what only the codec knows.
type Encoding interface {
	// Marshal returns the own encoding of a value, and Unmarshal decodes that into a zero value.
	Marshal(p *schema.Plan, v reflect.Value) ([]byte, error)
	Unmarshal(data []byte, p *schema.Plan, v reflect.Value) error
	// Zero returns the own encoding of the zero value, or nil if it has none.
	Zero(p *schema.Plan) []byte
	// SortedEntries yields the entries of a map in an order that depends only on the contents of the
	// keys.
	SortedEntries(p *schema.Plan, m reflect.Value) iter.Seq2[reflect.Value, reflect.Value]
}

// A Comparer compares values. It is safe for concurrent use.
type Comparer struct{ Encoding }
