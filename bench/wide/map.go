package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor"
)

// A mapFixture has the same records in a Go map and in a Map.
type mapFixture[K cmp.Ordered] struct {
	plain map[K]record
	tree  raftactor.Map[K, record]
	// keys is in a random order.
	keys, sorted []K
	// sum keeps the compiler from removing the reads.
	sum int64
}

// mapOperations compares a Map of 100,000 records with a Go map, and with a binary search of its
// sorted keys.
func mapOperations(t *table) {
	addMapOperations(t, "map/", stringKey)
	addMapOperations(t, "map/int/", intKey)
	addMapOperations(t, "map/paths/", func(k int) string {
		return fmt.Sprintf("tenants/%03d/orders/%016x", k%300, uint64(k)*0x9e3779b97f4a7c15)
	})
}

func addMapOperations[K cmp.Ordered](t *table, prefix string, keyOf func(int) K) {
	count := t.size(100_000, 100)
	data := fixture(t, func() *mapFixture[K] { return newMapFixture(count, keyOf) })
	add := func(name, baseline string, call func(*mapFixture[K], K)) {
		t.add(prefix+name, prefix+baseline, 10_000, func(n int) {
			m := data()
			for k := range n {
				call(m, m.keys[k%count])
			}
		})
	}
	r := newRecord(1)
	add("Get-go", "Get-go", func(m *mapFixture[K], key K) { m.sum += m.plain[key].Balance })
	add("Get-binary-search", "Get-go", (*mapFixture[K]).search)
	add("Get", "Get-binary-search", (*mapFixture[K]).get)
	add("From-10", "Get-binary-search", (*mapFixture[K]).getTen)
	add("Set-go", "Set-go", func(m *mapFixture[K], key K) { m.plain[key] = r })
	add("Set", "Set-go", func(m *mapFixture[K], key K) { m.tree.Set(key, r) })
	add("Delete+Set-go", "Delete+Set-go", func(m *mapFixture[K], key K) {
		delete(m.plain, key)
		m.plain[key] = r
	})
	add("Delete+Set", "Delete+Set-go", func(m *mapFixture[K], key K) {
		m.tree.Delete(key)
		m.tree.Set(key, r)
	})
	t.addJob(prefix+"All-go", "", count, func() { data().sumPlain() })
	t.addJob(prefix+"All", prefix+"All-go", count, func() { data().sumTree() })
}

func newMapFixture[K cmp.Ordered](count int, keyOf func(int) K) *mapFixture[K] {
	m := &mapFixture[K]{plain: map[K]record{}}
	for k := range count {
		m.plain[keyOf(k)] = newRecord(k)
		m.tree.Set(keyOf(k), newRecord(k))
	}
	m.keys, m.sorted = slices.Collect(maps.Keys(m.plain)), slices.Sorted(maps.Keys(m.plain))
	return m
}

func (m *mapFixture[K]) search(key K) {
	position, _ := slices.BinarySearch(m.sorted, key)
	m.sum += int64(position)
}

func (m *mapFixture[K]) get(key K) {
	r, _ := m.tree.Get(key)
	m.sum += r.Balance
}

func (m *mapFixture[K]) getTen(first K) {
	left := 10
	for _, r := range m.tree.From(first) {
		m.sum += r.Balance
		if left--; left == 0 {
			return
		}
	}
}

func (m *mapFixture[K]) sumPlain() {
	for _, r := range m.plain {
		m.sum += r.Balance
	}
}

func (m *mapFixture[K]) sumTree() {
	for _, r := range m.tree.All() {
		m.sum += r.Balance
	}
}
