package btree

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// A modelled is a Map, and the Go map that it must equal.
type modelled struct {
	*Map[int, int]
	want map[int]int
}

// checkShape checks the invariants of a subtree, and returns its height.
func checkShape(t *testing.T, n *node[int, int], fewest int) (height int) {
	if len(n.items) < fewest || n.isFull() || !n.isLeaf() && len(n.children) != len(n.items)+1 {
		t.Fatalf("got a node with %d items and %d children", len(n.items), len(n.children))
	}
	items := n.items[len(n.items):cap(n.items)]
	children := n.children[len(n.children):cap(n.children)]
	if !slices.Equal(items, make([]item[int, int], len(items))) ||
		!slices.Equal(children, make([]*node[int, int], len(children))) {
		t.Fatalf("got the unused items %v and children %v, want zeros", items, children)
	}
	for i, child := range n.children {
		below := checkShape(t, child, itemsMin)
		if i > 0 && below != height {
			t.Fatalf("got children of the heights %d and %d", height, below)
		}
		height = below
	}
	return height + 1
}

// check compares a map with its model, and returns its height.
func (m modelled) check(t *testing.T, from int) (height int) {
	walk := func(each func(*int, func(int, int) bool), from *int, limit int) (keys []int) {
		each(from, func(key, value int) bool {
			if value != m.want[key] {
				t.Fatalf("got %d for key %d, want %d", value, key, m.want[key])
			}
			keys = append(keys, key)
			return len(keys) < limit
		})
		return keys
	}
	const few = 3 * itemsMax
	up := slices.Sorted(maps.Keys(m.want))
	down := slices.Clone(up)
	slices.Reverse(down)
	above := slices.DeleteFunc(slices.Clone(up), func(key int) bool { return key < from })
	below := slices.DeleteFunc(slices.Clone(down), func(key int) bool { return key > from })
	for name, c := range map[string]struct{ got, want []int }{
		"all, up":     {walk(m.Ascend, nil, m.Len()+1), up},
		"all, down":   {walk(m.Descend, nil, m.Len()+1), down},
		"a few, up":   {walk(m.Ascend, &from, few), above[:min(few, len(above))]},
		"a few, down": {walk(m.Descend, &from, few), below[:min(few, len(below))]},
	} {
		if !slices.Equal(c.got, c.want) || m.Len() != len(up) {
			t.Fatalf("%s: got %v of %d keys, want %v of %d", name, c.got, m.Len(), c.want, len(up))
		}
	}
	if m.root == nil {
		return 0
	}
	return checkShape(t, m.root, 1)
}

func (m modelled) write(t *testing.T, key, value int, isDeletion bool) {
	want, exists := m.want[key]
	if got, ok := m.Get(key); got != want || ok != exists {
		t.Fatalf("got %d, %v for key %d, want %d, %v", got, ok, key, want, exists)
	}
	var former int
	var ok bool
	if isDeletion {
		former, ok = m.Delete(key)
		delete(m.want, key)
	} else {
		former, ok = m.Set(key, value)
		m.want[key] = value
	}
	if former != want || ok != exists {
		t.Fatalf("got the former %d, %v for key %d, want %d, %v", former, ok, key, want, exists)
	}
}

func TestAMapAndItsCopiesBehaveAsGoMaps(t *testing.T) {
	const keys = 6000
	random := rand.New(rand.NewPCG(1, 2))
	all, highest := []modelled{{new(Map[int, int]), map[int]int{}}}, 0
	// Each stride visits all keys. The shares are those of deletions among the writes.
	for _, stride := range []int{1, keys - 1, 1009} {
		for _, share := range []float64{0, 0.5, 0.1, 1} {
			for n := range keys {
				m, key := all[0], n*stride%keys
				m.write(t, key, random.Int(), random.Float64() < share)
				if n%2500 == 1250 {
					all = append(all[:min(len(all), 1+random.IntN(2))],
						modelled{m.Copy(), maps.Clone(m.want)})
				} else if n%10 == 0 && len(all) > 1 {
					all[1].write(t, random.IntN(keys), random.Int(), n%20 == 0)
				}
			}
			for _, m := range all {
				highest = max(highest, m.check(t, random.IntN(keys)))
			}
		}
	}
	if all[0].root != nil || highest < 3 {
		t.Errorf("got %d keys and a height up to %d, want none and 3", all[0].Len(), highest)
	}
}

func TestAWalkBeginsAtEachKeyAndInEachGap(t *testing.T) {
	m := modelled{new(Map[int, int]), map[int]int{}}
	for key := range 2 * itemsMax {
		m.write(t, 2*key, key, false)
	}
	for from := -1; from <= 4*itemsMax; from++ {
		m.check(t, from)
	}
}
