package ordered

// An Access describes how the trees of a state are currently being used. A goroutine may change it
// only while it has exclusive access to the state.
type Access struct {
	// IsWriting is true if the caller may change the values that it gets from a tree.
	IsWriting bool
	// reader is the reader whose reads are being recorded, or nil.
	reader *Reader
}

// An Attacher is a [Tree] with any type arguments.
type Attacher interface{ Attach(*Access) }

func (a *Access) mayWrite() bool { return a == nil || a.IsWriting }

// Track calls read. From then on, r depends on the keys that read has used, and on no others.
func (a *Access) Track(r *Reader, read func()) {
	r.Reset()
	a.reader = r
	defer func() { a.reader = nil }()
	read()
}

// spansMax limits the number of key ranges that a reader records exactly, and so its memory. After
// that many, the reader depends on all keys of each tree that it goes on to read.
const spansMax = 256

// A Reader records which keys it has read, and is notified when one of them is written.
type Reader struct {
	// Changed receives a value when one of the keys is written. It must have a buffer of one.
	Changed chan struct{}
	spans   []dependency
}

// A dependency is a range of keys in one tree that a reader has read.
type dependency interface {
	remove()
	// isAllOf reports whether the range covers all keys of a tree. The argument is the tree's
	// *spans.
	isAllOf(tree any) bool
}

// Notify reports a change to the reader. It is safe for concurrent use.
func (r *Reader) Notify() {
	select {
	case r.Changed <- struct{}{}:
	default:
	}
}

// Reset removes all dependencies, and drains Changed. It modifies the trees, so the caller needs
// exclusive access.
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
