package value

import (
	"bytes"
	"reflect"
	"sync"
	"sync/atomic"
	"weak"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/clone"
)

// Each subscriber and each watcher owns the commands and results that it gets, but a copy costs
// far less than a decoding. So the first stream that decodes a command keeps the decoded value as
// an original, and all streams get copies of it. With 1,000 subscribers and commands of 300 bytes,
// that saves about a third of the CPU time. No stream waits for a different one: a stream that
// finds no original decodes the command again.
//
// An original is needed only until the other streams have passed it. The tables therefore hold weak
// pointers, and need neither a budget nor an expiry.

const (
	// sharingStreamsMin and sharedBytesMin are the numbers of streams and of encoded bytes from
	// which copies save more than an original costs.
	sharingStreamsMin = 4
	sharedBytesMin    = 32
	// originalsMax is how many entries a stream may lag behind, and still find an original.
	originalsMax = 4096
)

// sharedDecoding lets the streams of a value share the work of decoding. It is safe for concurrent
// use.
type sharedDecoding struct {
	// commands and results are nil while there are few streams, and if the type cannot be copied.
	// They are written with mu held.
	commands, results atomic.Pointer[originals]

	mu      sync.Mutex
	streams int // guarded by mu
}

// originals is a table of recently decoded values of one type, by their index in the log. It is
// safe for concurrent use.
type originals struct {
	cells  *Cells
	copier *clone.Copier
	slots  []atomic.Pointer[weak.Pointer[original]]
}

// An original is a decoded value that the application never gets. It is immutable.
type original struct {
	decoding
	// value points to the encoded part of the value.
	value any
}

// A decoding identifies a decoded value. The index alone is not enough, because a client may
// outlive its group.
type decoding struct {
	index  raft.Index
	data   []byte
	origin codec.Origin
	// isStrict is true for a command that will be applied, and so must have no unknown field.
	isStrict bool
}

// addStream counts a subscription or a watcher until the call of remove.
func (d *definition) addStream() (remove func()) {
	d.countStreams(1)
	return func() { d.countStreams(-1) }
}

func (d *definition) countStreams(change int) {
	s := &d.decoded
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.streams += change; {
	case s.streams < sharingStreamsMin:
		s.commands.Store(nil)
		s.results.Store(nil)
	case s.streams == sharingStreamsMin && change > 0:
		s.commands.Store(newOriginals(d.commands, d.encoding))
		s.results.Store(newOriginals(d.results, d.encoding))
	}
}

// newOriginals returns nil if the values cannot be copied.
func newOriginals(cells *Cells, e *Encoding) *originals {
	sample := cells.Get()
	defer sample.Release()
	copier := clone.NewCopier(reflect.TypeOf(sample.encoded).Elem(), e.own != nil)
	if copier == nil {
		return nil
	}
	return &originals{cells, copier, make([]atomic.Pointer[weak.Pointer[original]], originalsMax)}
}

// get returns a cell with the value that decode would return. If decode returns no cell, so does
// get. The table may be nil.
func (t *originals) get(d decoding, decode func() (*Cell, error)) (*Cell, error) {
	if t == nil || len(d.data) < sharedBytesMin || d.isStrict && !t.copier.IsExact() {
		return decode()
	}
	slot := &t.slots[d.index%originalsMax]
	var o *original
	if last := slot.Load(); last != nil {
		o = last.Value()
	}
	if o == nil || !o.serves(d) {
		cell, err := decode()
		if cell == nil {
			return nil, err
		}
		o = &original{d, cell.encoded}
		o.data = bytes.Clone(d.data) // the stream may reuse its buffer
		cell.Keep()
		slot.Store(new(weak.Make(o)))
	}
	cell := t.cells.Get()
	t.copier.Copy(cell.encoded, o.value)
	return cell, nil
}

func (o *original) serves(d decoding) bool {
	return o.index == d.index && o.origin == d.origin && (o.isStrict || !d.isStrict) &&
		bytes.Equal(o.data, d.data)
}
