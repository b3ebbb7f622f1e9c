package btree

import (
	"cmp"
	"slices"
)

// A node is split when it has itemsMax items, and joined with a neighbor when it has fewer than
// itemsMin. A split leaves at least itemsSplitMin in each part, so that one deletion does not undo
// it.
const itemsMin, itemsSplitMin, itemsMax = 24, 26, 64

// A node is a leaf, or has one child more than items. The keys of child i lie between those of the
// items i-1 and i. Only its owner may change a node, so a writer calls ownedBy first.
type node[K cmp.Ordered, V any] struct {
	owner    *owner
	items    []item[K, V]
	children []*node[K, V]
	// heads belongs to this node alone. It may be nil.
	heads *heads
}

type item[K cmp.Ordered, V any] struct {
	value V // first, because an empty last field would be padded
	key   K
}

func (n *node[K, V]) isLeaf() bool { return n.children == nil }
func (n *node[K, V]) isFull() bool { return len(n.items) >= itemsMax }

// child returns nil for a leaf.
func (n *node[K, V]) child(i int) *node[K, V] {
	if n.isLeaf() {
		return nil
	}
	return n.children[i]
}

// ownedBy returns n if it belongs to o, and otherwise a copy that does.
func (n *node[K, V]) ownedBy(o *owner) *node[K, V] {
	if n.owner == o {
		return n
	}
	items := append(make([]item[K, V], 0, cap(n.items)), n.items...)
	return &node[K, V]{
		owner: o, items: items, children: slices.Clone(n.children), heads: n.heads.clone(),
	}
}

func (n *node[K, V]) ownedChild(i int) *node[K, V] {
	if n.children[i].owner != n.owner {
		n.children[i] = n.children[i].ownedBy(n.owner)
	}
	return n.children[i]
}

// insertItem grows a large array by half, which leaves less room unused than doubling.
func (n *node[K, V]) insertItem(i int, added item[K, V]) {
	if count := len(n.items); count == cap(n.items) && count >= itemsMin {
		n.items = append(arrayFor[K, V](min(count+count/2, itemsMax)), n.items...)
	}
	n.items = slices.Insert(n.items, i, added)
	if !isNumber(added.key) {
		n.insertHead(i)
	}
}

func (n *node[K, V]) deleteItem(i int) {
	n.items = slices.Delete(n.items, i, i+1)
	n.deleteHead(i)
}

// arrayFor returns an empty slice with room for at least count items. Its capacity includes the
// room that the allocator adds.
func arrayFor[K cmp.Ordered, V any](count int) []item[K, V] {
	return slices.Grow([]item[K, V](nil), count)
}

// set may leave n full.
func (n *node[K, V]) set(added item[K, V]) (former V, ok bool) {
	switch i, isFound := n.search(added.key); {
	case isFound:
		former, ok = n.items[i].value, true
		n.items[i] = added
	case n.isLeaf():
		n.insertItem(i, added)
	default:
		child := n.ownedChild(i)
		if former, ok = child.set(added); child.isFull() {
			n.split(i)
		}
	}
	return former, ok
}

// delete may leave n with too few items, as does deleteLast.
func (n *node[K, V]) delete(key K) (former V, ok bool) {
	i, isFound := n.search(key)
	if isFound {
		former, ok = n.items[i].value, true
	}
	switch {
	case n.isLeaf() && isFound:
		n.deleteItem(i)
	case isFound:
		n.deleteItem(i)
		n.insertItem(i, n.ownedChild(i).deleteLast())
		n.refill(i)
	case !n.isLeaf():
		former, ok = n.ownedChild(i).delete(key)
		n.refill(i)
	}
	return former, ok
}

// deleteLast removes and returns the item with the highest key in the subtree.
func (n *node[K, V]) deleteLast() (last item[K, V]) {
	end := len(n.items)
	if n.isLeaf() {
		last = n.items[end-1]
		n.deleteItem(end - 1)
		return last
	}
	last = n.ownedChild(end).deleteLast()
	n.refill(end)
	return last
}

// split moves about the first half of child i into a new child, and the next item into n. The new
// child fills its array, because ascending keys would never use spare room.
func (n *node[K, V]) split(i int) {
	left, right := &node[K, V]{owner: n.owner}, n.ownedChild(i)
	array := arrayFor[K, V](len(right.items) / 2)
	middle := min(cap(array), len(right.items)-1-itemsSplitMin)
	n.insertItem(i, right.items[middle])
	n.children = slices.Insert(n.children, i, left)
	left.items = append(array, right.items[:middle]...)
	right.items = slices.Delete(right.items, 0, middle+1)
	if !right.isLeaf() {
		left.children = slices.Clone(right.children[:middle+1])
		right.children = slices.Delete(right.children, 0, middle+1)
	}
	left.resetHeads()
	right.resetHeads()
}

// refill joins child i with a neighbor if it has too few items, and splits the result if that is
// full.
func (n *node[K, V]) refill(i int) {
	if len(n.children[i].items) >= itemsMin {
		return
	}
	i = min(i, len(n.items)-1)
	left, right := n.ownedChild(i), n.children[i+1]
	left.items = append(append(left.items, n.items[i]), right.items...)
	left.children = append(left.children, right.children...)
	left.resetHeads()
	n.deleteItem(i)
	n.children = slices.Delete(n.children, i+1, i+2)
	if left.isFull() {
		n.split(i)
	}
}

// ascend reports whether yield wants more entries, as does descend.
func (n *node[K, V]) ascend(from *K, yield func(K, V) bool) bool {
	i := 0
	if from != nil {
		i, _ = n.search(*from)
	}
	for ; ; i, from = i+1, nil {
		if !n.isLeaf() && !n.children[i].ascend(from, yield) {
			return false
		}
		if i == len(n.items) {
			return true
		}
		if !yield(n.items[i].key, n.items[i].value) {
			return false
		}
	}
}

func (n *node[K, V]) descend(from *K, yield func(K, V) bool) bool {
	i := len(n.items)
	if from != nil {
		var isFound bool
		if i, isFound = n.search(*from); isFound {
			i++
		}
	}
	for ; ; i, from = i-1, nil {
		if !n.isLeaf() && !n.children[i].descend(from, yield) {
			return false
		}
		if i == 0 {
			return true
		}
		if !yield(n.items[i-1].key, n.items[i-1].value) {
			return false
		}
	}
}
