package ordered

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// A bound is a key, or lies below (-1) or above (+1) all keys.
type bound[K cmp.Ordered] struct {
	key      K
	infinity int8
}

func at[K cmp.Ordered](key K) bound[K] { return bound[K]{key: key} }

func (b bound[K]) compare(other bound[K]) int {
	if b.infinity != other.infinity {
		return cmp.Compare(b.infinity, other.infinity)
	}
	return cmp.Compare(b.key, other.key)
}

// A span is a range of keys, including both bounds.
type span[K cmp.Ordered] struct{ from, to bound[K] }

func everything[K cmp.Ordered]() span[K] {
	return span[K]{bound[K]{infinity: -1}, bound[K]{infinity: +1}}
}

// between returns the span of two bounds, in any order.
func between[K cmp.Ordered](a, b bound[K]) span[K] {
	if a.compare(b) > 0 {
		return span[K]{b, a}
	}
	return span[K]{a, b}
}

// spans is the set of spans that readers depend on, as an interval tree that is balanced as a
// treap. It finds the readers of a key in logarithmic time, so the readers of other keys do not
// slow a write down.
type spans[K cmp.Ordered] struct{ root *spanNode[K] }

type spanNode[K cmp.Ordered] struct {
	span[K]
	reader *Reader
	owner  *spans[K]

	// priority is the random priority of the treap. order is also random, and breaks ties between
	// spans that begin at the same key.
	priority    uint32
	order       uint64
	left, right *spanNode[K]
	// reach is the highest upper bound in this node's subtree.
	reach bound[K]
}

// add makes a reader depend on keys.
func (s *spans[K]) add(keys span[K], r *Reader) {
	if len(r.spans) >= spansMax {
		hasAll := func(d dependency) bool { return d.isAllOf(s) }
		if slices.ContainsFunc(r.spans[spansMax:], hasAll) {
			return
		}
		keys = everything[K]()
	}
	n := &spanNode[K]{
		span: keys, reader: r, owner: s, priority: rand.Uint32(), order: rand.Uint64(),
		reach: keys.to,
	}
	before, after := s.root.split(n)
	s.root = before.join(n).join(after)
	r.spans = append(r.spans, n)
}

// notify notifies the readers of a key.
func (s *spans[K]) notify(key K) {
	if s.root != nil {
		s.root.notify(at(key))
	}
}

func (n *spanNode[K]) notify(key bound[K]) {
	for ; n != nil && n.reach.compare(key) >= 0; n = n.right {
		n.left.notify(key)
		if n.from.compare(key) > 0 {
			return
		}
		if n.to.compare(key) >= 0 {
			n.reader.Notify()
		}
	}
}

func (n *spanNode[K]) remove() {
	before, after := n.owner.root.split(n)
	n.owner.root = before.join(after)
}

func (n *spanNode[K]) isAllOf(tree any) bool { return tree == n.owner && n.span == everything[K]() }

// split returns the nodes before and after pivot, without pivot itself.
func (n *spanNode[K]) split(pivot *spanNode[K]) (before, after *spanNode[K]) {
	switch {
	case n == nil:
		return nil, nil
	case n == pivot:
		return n.left, n.right
	case cmp.Or(n.from.compare(pivot.from), cmp.Compare(n.order, pivot.order)) < 0:
		n.right, after = n.right.split(pivot)
		return n.updated(), after
	default:
		before, n.left = n.left.split(pivot)
		return before, n.updated()
	}
}

// join merges two trees. All nodes of n must precede all nodes of after.
func (n *spanNode[K]) join(after *spanNode[K]) *spanNode[K] {
	switch {
	case n == nil || after == nil:
		return cmp.Or(n, after)
	case n.priority > after.priority:
		n.right = n.right.join(after)
		return n.updated()
	default:
		after.left = n.join(after.left)
		return after.updated()
	}
}

func (n *spanNode[K]) updated() *spanNode[K] {
	n.reach = n.to
	for _, child := range [...]*spanNode[K]{n.left, n.right} {
		if child != nil && child.reach.compare(n.reach) > 0 {
			n.reach = child.reach
		}
	}
	return n
}
