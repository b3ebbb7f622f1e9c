package btree

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A name shows that heads do not depend on the name of the keys' type.
type name string

// keyShapes return random keys whose nodes differ in their prefixes and in their equal heads.
var keyShapes = map[string]func(*rand.Rand) string{
	"numbers": func(r *rand.Rand) string { return fmt.Sprintf("user%08d", r.IntN(6000)) },
	"tenants": func(r *rand.Rand) string {
		return fmt.Sprint(r.IntN(200), "/a long way/", r.IntN(30))
	},
	"prefixes of each other, with zeros": func(r *rand.Rand) string {
		key := make([]byte, r.IntN(10))
		for i := range key {
			key[i] = "\x00\x01\xff"[r.IntN(3)]
		}
		return string(key)
	},
	"rare outliers": func(r *rand.Rand) string {
		return strings.Repeat("m", 8-r.IntN(1+8*(r.IntN(50)/49))) + fmt.Sprint(r.IntN(3000))
	},
}

// checkHeads checks the heads of a subtree, and returns the number of its nodes that have any.
func checkHeads(t *testing.T, n *node[name, int]) (count int) {
	if h := n.heads; h != nil {
		count++
		for i, item := range n.items {
			if key := string(item.key); !n.sharesPrefix(key, 0) || h.of[i] != h.headOf(key) {
				t.Fatalf("got the head %x after %d bytes for %q", h.of[i], h.prefixBytes, key)
			}
		}
	}
	for _, child := range n.children {
		count += checkHeads(t, child)
	}
	return count
}

// checkSearches compares the entries of a map with a model, and a walk from each of the probes.
func checkSearches(t *testing.T, m *Map[name, int], want map[name]int, probes []name) {
	sorted := slices.Sorted(maps.Keys(want))
	for _, key := range slices.Concat(sorted, probes) {
		position, exists := slices.BinarySearch(sorted, key)
		if got, ok := m.Get(key); got != want[key] || ok != exists {
			t.Fatalf("got %d, %v for %q, want %d, %v", got, ok, key, want[key], exists)
		}
		var first []name
		m.Ascend(&key, func(k name, _ int) bool { first = append(first, k); return false })
		if next := sorted[position:min(position+1, len(sorted))]; !slices.Equal(first, next) {
			t.Fatalf("got %q from %q on, want %q", first, key, next)
		}
	}
}

func TestHeadsFindWhatWholeKeysFind(t *testing.T) {
	for shape, newKey := range keyShapes {
		t.Run(shape, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			probes := []name{"", "\xff\xff", "user", "mmmm", "mmmmmmmm"}
			for range 200 {
				probes = append(probes, name(newKey(random)))
			}
			m, want, withHeads := new(Map[name, int]), map[name]int{}, 0
			// The shares are those of deletions among the writes.
			for _, share := range []float64{0, 0.5, 0.95, 0.1} {
				frozen, wantFrozen := m.Copy(), maps.Clone(want)
				for n := range 8000 {
					if key := name(newKey(random)); random.Float64() < share {
						m.Delete(key)
						delete(want, key)
					} else {
						m.Set(key, n)
						want[key] = n
					}
				}
				checkSearches(t, m, want, probes)
				checkSearches(t, frozen, wantFrozen, probes)
				withHeads += checkHeads(t, m.root)
			}
			if withHeads == 0 {
				t.Error("no node has had heads")
			}
		})
	}
}

func TestAKeyAtEitherEndMayShortenThePrefix(t *testing.T) {
	for _, outlier := range []name{"", "a", "key", "key0", "z"} {
		m, want := new(Map[name, int]), map[name]int{}
		for n := range headsFrom {
			key := name(fmt.Sprintf("key%04d", n))
			m.Set(key, n)
			want[key] = n
		}
		checkSearches(t, m, want, []name{outlier})
		m.Set(outlier, -1)
		want[outlier] = -1
		checkSearches(t, m, want, nil)
		if checkHeads(t, m.root) != 1 {
			t.Errorf("%q: the root has no heads", outlier)
		}
	}
}
