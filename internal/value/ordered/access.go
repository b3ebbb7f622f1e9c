package ordered

// An Access describes the present use of the trees of a state. Only a goroutine that excludes all
// others from the state may change it.
type Access struct {
	// IsWriting: the caller may change the values that it gets.
	IsWriting bool
	// reader is the one whose reads are recorded, or nil.
	reader *Reader
}

// An Attacher is a [Tree] of any types.
type Attacher interface{ Attach(*Access) }

func (a *Access) mayWrite() bool { return a == nil || a.IsWriting }

// Track calls read. From then on, r depends on the keys that read has used, and on no others.
func (a *Access) Track(r *Reader, read func()) {
	r.Reset()
	a.reader = r
	defer func() { a.reader = nil }()
	read()
}

// spansMax limits the memory of a reader. After that many reads, it depends on whole trees.
const spansMax = 256

// A Reader depends on keys of trees.
type Reader struct {
	// Changed has a token when one of the keys was written. It must have room for one.
	Changed chan struct{}
	spans   []dependency
}

// A dependency is a span of a reader in one tree.
type dependency interface {
	remove()
	// isAllOf reports whether the span has all keys of a tree, which is named by its spans.
	isAllOf(tree any) bool
}

// Notify reports a change to the reader. It is safe for concurrent use.
func (r *Reader) Notify() {
	select {
	case r.Changed <- struct{}{}:
	default:
	}
}

// Reset ends all dependencies, and takes the token. It is a write to the trees.
func (r *Reader) Reset() {
	for _, s := range r.spans {
		s.remove()
	}
	clear(r.spans)
	r.spans = r.spans[:0]
	select {
	case <-r.Changed:
	default:
	}
}
