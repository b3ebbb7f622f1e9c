package main

import (
	"cmp"
	"encoding/json"
	"fmt"

	"example.com/raftactor"
)

// A shape describes the entries of a large state. Its functions return the key and the value of
// entry k.
type shape[K cmp.Ordered, V any] struct {
	key   func(k int) K
	value func(k int) V
}

var records = shape[string, record]{stringKey, newRecord}

// The entries are in a Go map, or in a Map.
type (
	inGoMap[K cmp.Ordered, V any] struct{ Users map[K]V }
	inMap[K cmp.Ordered, V any]   struct{ Users raftactor.Map[K, V] }
)

// A fill sets the entries from From to To, without To.
type fill struct{ From, To int }

func (s shape[K, V]) fillGoMap(state *inGoMap[K, V], f fill) (int, error) {
	if state.Users == nil {
		state.Users = map[K]V{}
	}
	for k := f.From; k < f.To; k++ {
		state.Users[s.key(k)] = s.value(k)
	}
	return len(state.Users), nil
}

func (s shape[K, V]) fillMap(state *inMap[K, V], f fill) (int, error) {
	for k := f.From; k < f.To; k++ {
		state.Users.Set(s.key(k), s.value(k))
	}
	return state.Users.Len(), nil
}

// addBaselines adds the work of encoding/json for count entries. It returns the fixture of their
// JSON.
func (s shape[K, V]) addBaselines(t *table, prefix string, count int) (encoded func() []byte) {
	state := fixture(t, func() (state inGoMap[K, V]) {
		must(s.fillGoMap(&state, fill{0, count}))
		return state
	})
	encoded = fixture(t, func() []byte { return must(json.Marshal(state())) })
	t.addJob(prefix+"json.Marshal", "", count, func() { must(json.Marshal(state())) })
	t.addJob(prefix+"json.Unmarshal", "", count, func() {
		check(json.Unmarshal(encoded(), new(inGoMap[K, V])))
	})
	return encoded
}

// A profile is an entry with slices.
type profile struct {
	Name   string
	Roles  []string
	Logins []int64
}

// An account is an entry that a pointer refers to, and that has pointers itself.
type account struct {
	Owner *record
	Limit *int64
}

// These shapes are unlike records.
var (
	intKeys    = shape[int64, record]{intKey, newRecord}
	numbers    = shape[int64, int]{intKey, func(k int) int { return k }}
	withSlices = shape[string, profile]{stringKey, func(k int) profile {
		logins := []int64{intKey(k), intKey(k + 1), intKey(k + 2), intKey(k + 3)}
		return profile{fmt.Sprint("User ", k), []string{"reader", "writer"}, logins}
	}}
	withPointers = shape[string, *account]{stringKey, func(k int) *account {
		return &account{new(newRecord(k)), new(int64(k))}
	}}
	withMaps = shape[string, map[string]int]{stringKey, func(k int) map[string]int {
		return map[string]int{"apples": k, "pears": 2, "plums": 3}
	}}
)

// suite returns a suite with the snapshots and restarts of the shape. An operation is an entry.
func (s shape[K, V]) suite(name string) func(*table) {
	return func(t *table) {
		prefix, count := "state/100000/"+name+"/", t.size(100_000, tinyState)
		s.addBaselines(t, prefix, count)
		newLargeState(t, prefix, "go-map", count, s.fillGoMap).addSnapshotAndRestart()
		newLargeState(t, prefix, "Map", count, s.fillMap).addSnapshotAndRestart()
	}
}
