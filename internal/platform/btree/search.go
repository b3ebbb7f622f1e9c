package btree

import (
	"cmp"
	"unsafe"
)

// search returns the index of the first item that is not below key, and reports whether that item
// has the key.
func (n *node[K, V]) search(key K) (index int, isFound bool) {
	if isNumber(key) {
		return n.scan(key)
	}
	low, high := 0, len(n.items)
	if n.heads != nil {
		low, high = n.narrow(text(key))
	}
	end := high
	for low < high {
		if middle := (low + high) / 2; n.items[middle].key < key {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low, low < end && n.items[low].key == key
}

// isNumber reports whether a key is certainly no string. The compiler knows the answer. On 32-bit
// systems, it is false for numbers of 64 bits.
func isNumber[K cmp.Ordered](key K) bool { return unsafe.Sizeof(key) != unsafe.Sizeof("") }

// scan is search for numbers. The processor mispredicts half of the branches of a binary search,
// and each costs more than several comparisons. So scan counts the lower keys without a branch:
// first each eighth one, and then those of one stride. That is a quarter faster while the map fits
// in the cache.
func (n *node[K, V]) scan(key K) (index int, isFound bool) {
	const stride = 8
	items := n.items
	if len(items) == 0 || items[len(items)-1].key < key { // the usual case for ascending keys
		return len(items), false
	}
	for i := stride - 1; i < len(items); i += stride {
		index += stride * oneIf(items[i].key < key)
	}
	rest := items[index:min(index+stride-1, len(items))]
	for i := range rest {
		index += oneIf(rest[i].key < key)
	}
	return index, items[index].key == key
}

// oneIf compiles to no branch.
func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
