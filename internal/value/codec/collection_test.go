package codec

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"

	"example.com/raftactor/internal/value/codec/schema"
)

// A table stands in for raftactor.Map.
type table[K cmp.Ordered, V any] struct{ tableSlot[K, V] }

type tableSlot[K cmp.Ordered, V any] = schema.Slot[rows[K, V], *rows[K, V]]

var errForOthers = errors.New("the codec must not call this")

func (table[K, V]) MarshalJSON() ([]byte, error) { return nil, errForOthers }
func (*table[K, V]) UnmarshalJSON([]byte) error  { return errForOthers }

func (t table[K, V]) stored() *rows[K, V] { return *schema.In(&t.tableSlot) }

func (t *table[K, V]) set(key K, value V) {
	if t.stored() == nil {
		*schema.In(&t.tableSlot) = new(rows[K, V])
	}
	t.stored().set(key, value)
}

func tableOf[K cmp.Ordered, V any](m map[K]V) (t table[K, V]) {
	for key, value := range m {
		t.set(key, value)
	}
	return t
}

type row[K, V any] struct {
	key   K
	value V
}

// rows is a sorted slice, which the first write after Freeze copies.
type rows[K cmp.Ordered, V any] struct {
	all    []row[K, V]
	frozen atomic.Int32
}

func (r *rows[K, V]) set(key K, value V) {
	if r.frozen.Load() > 0 {
		r.all = slices.Clone(r.all)
	}
	i, ok := len(r.all), false
	if i > 0 && r.all[i-1].key >= key {
		i, ok = slices.BinarySearchFunc(r.all, key,
			func(r row[K, V], key K) int { return cmp.Compare(r.key, key) })
	}
	if !ok {
		r.all = slices.Insert(r.all, i, row[K, V]{key: key})
	}
	r.all[i].value = value
}

func (*rows[K, V]) Types() (key, value reflect.Type) {
	return reflect.TypeFor[K](), reflect.TypeFor[V]()
}

func (r *rows[K, V]) IsEmpty() bool { return len(r.all) == 0 }
func (*rows[K, V]) Observe()        {}

func (r *rows[K, V]) Entries(yield func(key, value reflect.Value) bool) {
	var current row[K, V]
	key, value := reflect.ValueOf(&current.key).Elem(), reflect.ValueOf(&current.value).Elem()
	for _, current = range r.all {
		if !yield(key, value) {
			break
		}
	}
	current = row[K, V]{}
}

func (r *rows[K, V]) Insert(key, value reflect.Value) {
	r.set(*schema.PointerTo[K](key), *schema.PointerTo[V](value))
}

func (r *rows[K, V]) Freeze(func(key, value reflect.Value)) (schema.Collection, func()) {
	r.frozen.Add(1)
	return &rows[K, V]{all: r.all}, func() { r.frozen.Add(-1) }
}

func (r *rows[K, V]) Copy() schema.Collection { return &rows[K, V]{all: slices.Clone(r.all)} }
