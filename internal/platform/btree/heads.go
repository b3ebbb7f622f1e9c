package btree

import (
	"cmp"
	"encoding/binary"
	"math"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// heads abbreviate the keys of a node, if those are strings.
//
// In a large map, each comparison of a search misses the cache twice: for the item, and for the
// bytes of its key. But the keys of a node usually share a prefix, and differ soon after it. So a
// node keeps the four bytes after the prefix, the head, of each key. A search compares the heads,
// which fill four cache lines, and then only the keys with the same head as its own. That saves a
// third of the time of Get in a map with 100,000 entries.
type heads struct {
	// All keys have their first prefixBytes in common. They may share more after a deletion.
	prefixBytes uint32
	// of has the same positions as the node's items.
	of [itemsMax - 1]uint32
}

// A node gets heads when it has headsFrom items, and loses them below half as many. So a small map
// saves their memory.
const headsFrom = itemsMin

// text returns a key whose underlying type is string.
func text[K cmp.Ordered](key K) string { return *(*string)(unsafe.Pointer(&key)) }

// headOf pads a short key with zeros. Of two keys with the prefix, the lower one therefore never
// has the higher head.
func (h *heads) headOf(key string) uint32 {
	rest := key[h.prefixBytes:]
	if len(rest) >= 4 {
		return binary.BigEndian.Uint32([]byte(rest[:4]))
	}
	var padded [4]byte
	copy(padded[:], rest)
	return binary.BigEndian.Uint32(padded[:])
}

func (h *heads) clone() *heads {
	if h == nil {
		return nil
	}
	return new(*h)
}

// narrow returns the range of the items that may have a key. The items before low are below the
// key, and those from high on are above it.
func (n *node[K, V]) narrow(key string) (low, high int) {
	h, count := n.heads, len(n.items)
	if len(key) < int(h.prefixBytes) {
		return 0, count
	}
	head := h.headOf(key)
	low, _ = slices.BinarySearch(h.of[:count], head)
	for high = low; high < count && h.of[high] == head; {
		high++
	}
	// Each item has the prefix, and the search reads this one next.
	if !n.sharesPrefix(key, min((low+high)/2, count-1)) {
		return 0, count
	}
	return low, high
}

// sharesPrefix reports whether a key begins with the node's prefix, which it takes from item i.
func (n *node[K, V]) sharesPrefix(key string, i int) bool {
	return strings.HasPrefix(key, text(n.items[i].key)[:n.heads.prefixBytes])
}

// insertHead follows the insertion of item i.
func (n *node[K, V]) insertHead(i int) {
	h, count := n.heads, len(n.items)
	if h == nil || n.isFull() {
		n.resetHeads()
		return
	}
	// A key between two keys with the prefix has it, too.
	key, isOutermost := text(n.items[i].key), i == 0 || i == count-1
	if isOutermost && !n.sharesPrefix(key, count/2) {
		n.resetHeads()
		return
	}
	copy(h.of[i+1:count], h.of[i:])
	h.of[i] = h.headOf(key)
}

// deleteHead follows the deletion of item i.
func (n *node[K, V]) deleteHead(i int) {
	if count := len(n.items); count < headsFrom/2 {
		n.heads = nil
	} else if h := n.heads; h != nil {
		copy(h.of[i:count], h.of[i+1:])
	}
}

// resetHeads computes all heads. A full node gets none, because it is about to be split.
func (n *node[K, V]) resetHeads() {
	if len(n.items) < headsFrom || n.isFull() || reflect.TypeFor[K]().Kind() != reflect.String {
		n.heads = nil
		return
	}
	if n.heads == nil {
		n.heads = new(heads)
	}
	h, first, last := n.heads, text(n.items[0].key), text(n.items[len(n.items)-1].key)
	shared, limit := 0, min(len(first), len(last), math.MaxInt32)
	for shared < limit && first[shared] == last[shared] {
		shared++
	}
	h.prefixBytes = uint32(shared)
	for i := range n.items {
		h.of[i] = h.headOf(text(n.items[i].key))
	}
}
