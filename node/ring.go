package node

// ring is a queue that allocates only when it grows.
type ring[T any] struct {
	// The length of items is a power of two, or zero.
	items       []T
	head, count int
}

func (r *ring[T]) push(item T) {
	if r.count == len(r.items) {
		grown := make([]T, max(2, 2*len(r.items)))
		for i := range r.count {
			grown[i] = *r.at(i)
		}
		r.items, r.head = grown, 0
	}
	r.count++
	*r.at(r.count - 1) = item
}

// at returns the i-th item.
func (r *ring[T]) at(i int) *T { return &r.items[(r.head+i)&(len(r.items)-1)] }

func (r *ring[T]) pop() T {
	item := *r.at(0)
	var zero T
	*r.at(0) = zero
	r.head = (r.head + 1) & (len(r.items) - 1)
	r.count--
	return item
}

func (r *ring[T]) popLast() T {
	r.count--
	item := *r.at(r.count)
	var zero T
	*r.at(r.count) = zero
	return item
}
