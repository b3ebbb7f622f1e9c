package codec

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"slices"
	"strconv"
)

// An Image is a state at one moment. Its methods may be called concurrently, until Release.
type Image struct {
	plan   *plan
	pieces []piece
	// hasOwnBytes is set if a method has encoded a part. The encoder has read each of those back.
	hasOwnBytes bool
	hasLabels   bool
}

// A piece is a part of an encoding, or a collection that is still to be encoded.
type piece struct {
	data []byte
	*frozen
}

// A frozen is a collection that does not change until its release.
type frozen struct {
	Collection
	release func()
	plan    *plan
	path    string
	isField bool
}

func (e *encoder) freeze(p *plan, c Collection, found func(Collection)) *frozen {
	if found != nil {
		found(c)
	}
	f := &frozen{plan: p, path: e.path(), isField: e.isAtField()}
	f.Collection, f.release = c.Freeze()
	return f
}

// encode writes the entries. labels is nil if they need none.
func (f *frozen) encode(w io.Writer, m mode, labels *labels) error {
	e := newEncoder(m, f.path)
	defer e.release()
	e.sink, e.labels = w, labels
	if err := e.entries(f.plan, f.Collection, f.isField); err != nil {
		return e.wrap("encoding", err)
	}
	return e.flush()
}

// A writerFunc is an io.Writer that writes all or fails.
type writerFunc func([]byte) error

func (f writerFunc) Write(data []byte) (int, error) {
	if err := f(data); err != nil {
		return 0, err
	}
	return len(data), nil
}

// Capture returns an image of a state, which must not change during the call. It only freezes the
// collections that are not linked, and encodes the rest. found, if not nil, gets each before that.
func Capture(state any, found func(Collection)) (*Image, error) {
	p, v, err := rootOf(state)
	if err != nil {
		return nil, err
	}
	labels := newLabels("")
	labels.isFirstPass = true // its image is complete if nothing is shared
	m, err := capture(p, v, labels, found)
	if err != nil || len(labels.shared) == 0 {
		return m, err
	}
	m.Release()
	labels.isFirstPass = false
	return capture(p, v, labels, found)
}

func capture(p *plan, v reflect.Value, labels *labels, found func(Collection)) (*Image, error) {
	m := &Image{plan: p, hasLabels: len(labels.shared) > 0}
	e := newEncoder(modeState, p.t.String())
	defer e.release()
	e.labels, e.linked = labels, linkedIn(p)
	e.sink = writerFunc(func(data []byte) error {
		m.pieces = append(m.pieces, piece{data: bytes.Clone(data)})
		return nil
	})
	e.postpone = func(p *plan, c Collection) error {
		err := e.flush()
		m.pieces = append(m.pieces, piece{frozen: e.freeze(p, c, found)})
		return err
	}
	if err := errors.Join(e.whole(p, v), e.flush()); err != nil {
		m.Release()
		return nil, e.wrap("encoding", err)
	}
	m.hasOwnBytes = e.hasOwnBytes
	return m, nil
}

// WriteTo writes the encoding, and holds only a small part of each collection at a time.
func (m *Image) WriteTo(w io.Writer) (written int64, err error) {
	counter := writerFunc(func(data []byte) error {
		if len(data) == 0 {
			return nil
		}
		n, err := w.Write(data)
		written += int64(n)
		return err
	})
	for i, p := range m.pieces {
		switch {
		case p.frozen == nil:
			err = counter(p.data)
		case mayShare(p.plan.elem, map[*plan]bool{}, false):
			err = p.encode(counter, modeState, newLabels(strconv.Itoa(i)+"."))
		default:
			err = p.encode(counter, modeState, nil)
		}
		if err != nil {
			break
		}
	}
	return written, err
}

// Release frees the image. Another call does nothing.
func (m *Image) Release() {
	for _, p := range m.pieces {
		if p.frozen != nil {
			p.release()
		}
	}
	m.pieces = nil
}

// Verify reads the encoding back, and returns an error with the path if it restores another state.
// It holds the part outside of the collections, and one of their entries at a time.
func (m *Image) Verify() error {
	if err := m.verifyOutside(); err != nil {
		return err
	}
	for _, p := range m.pieces {
		if p.frozen == nil {
			continue
		}
		if err := p.verify(); err != nil {
			return err
		}
	}
	return nil
}

// outside returns the encoding with empty collections.
func (m *Image) outside() io.Reader {
	readers := make([]io.Reader, len(m.pieces))
	for i, p := range m.pieces {
		if p.frozen != nil {
			p.data = []byte("{}")
		}
		readers[i] = bytes.NewReader(p.data)
	}
	return io.MultiReader(readers...)
}

// verifyOutside decodes the part outside of the collections. The original has changed since, so it
// encodes the result again, and compares the encodings without their marks.
func (m *Image) verifyOutside() error {
	again := reflect.New(m.plan.t)
	if err := Decode(m.outside(), again.Interface(), false); err != nil || m.hasOwnBytes {
		return err
	}
	original := scanner{reader: m.outside()}
	e := newEncoder(modeState, m.plan.t.String())
	defer e.release()
	if m.hasLabels {
		e.labels = newLabels("")
		e.labels.scan(func(e *encoder) error { return e.whole(m.plan, again.Elem()) })
	}
	e.flushBytes = 0 // so that the path is that of the difference
	e.sink = writerFunc(func(data []byte) error {
		for _, c := range data {
			if !isSpace(c) && !original.accept(c) {
				return errDiffers
			}
		}
		return nil
	})
	err := e.whole(m.plan, again.Elem())
	if err == nil && (e.flush() != nil || original.end() != nil) {
		err = errDiffers
	}
	return e.wrap("reading back", err)
}

// verify encodes and decodes each entry, and compares the result with the original.
func (f *frozen) verify() (err error) {
	e, d := newEncoder(modeState, f.path), newDecoder(nil, f.path, stateRules)
	defer e.release()
	defer d.release()
	e.isInMap = true
	c := differ{trail: trail{root: f.path, depthMax: stateDepthMax}}
	newKey, newValue := reflect.New(f.plan.key.t).Elem(), reflect.New(f.plan.elem.t).Elem()
	scratch := make([]byte, 0, chunkBytes)
	f.Entries(func(key, value reflect.Value) bool {
		var text keyText
		e.buf = e.buf[:0]
		if text, err = e.keyText(f.plan.key, key); err == nil {
			err = e.entry(f.plan, text, key, value)
		}
		if err = e.wrap("encoding", err); err != nil {
			return false
		}
		// Without scratch memory, the garbage raises the peak of a snapshot from 1.0 to 1.6 times
		// the memory at rest. But methods, and the cache of zones, may keep a string.
		d.buf, d.next, d.scratch = e.buf, 0, nil
		if !e.hasOwnBytes && bytes.IndexByte(e.buf, signStructure) < 0 {
			scratch = slices.Grow(scratch, len(e.buf))
			d.scratch = scratch
		}
		if err = d.wrap("reading back", d.entry(f.plan, newKey, newValue)); err != nil {
			return false
		}
		c.seen = nil // the addresses of an earlier entry may be in use again
		if err = c.child(step{key: key}, f.plan.key, key, newKey); err == nil {
			err = c.child(step{key: key}, f.plan.elem, value, newValue)
		}
		err = c.wrap("reading back", err)
		return err == nil
	})
	return err
}
