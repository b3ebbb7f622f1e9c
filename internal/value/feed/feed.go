// Package feed passes the commands that a machine has applied, with their results, to readers in
// its process. The log cannot do that, because it has no results.
package feed

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/extension"
)

// Reasons why a reader has missed commands.
var (
	ErrTooSlow  = errors.New("the subscriber is too far behind its member")
	ErrRestored = errors.New("the member has received a snapshot instead of the commands")
)

// An Item is an applied command.
type Item struct {
	Command machine.Command
	Result  []byte
}

// itemBytes is the size of an item in addition to its data.
const itemBytes = 128

// A link is an element of a list that all readers share. The last one is empty.
type link struct {
	item   Item
	offset int64 // the size of all earlier items
	next   *link
}

// A Feed keeps items until all its readers have read them. It is safe for concurrent use, and the
// machine never waits for a reader.
type Feed struct {
	bytesMax   int64
	hasReaders atomic.Bool

	mu sync.Mutex
	// Guarded by mu, as are the links and the readers.

	last *link
	// newest is the position of the item before last.
	newest  extension.Position
	readers map[*Reader]struct{}
	// changed is closed at the next change. It is nil while no reader waits.
	changed chan struct{}
}

// New returns a feed whose readers may be about bytesMax behind.
func New(bytesMax int64) *Feed {
	return &Feed{bytesMax: bytesMax, last: &link{}, readers: map[*Reader]struct{}{}}
}

// Append adds an item, if there are readers. It copies the command.
func (f *Feed) Append(item Item) {
	if !f.hasReaders.Load() {
		return
	}
	item.Command.Data = bytes.Clone(item.Command.Data)
	f.mu.Lock()
	defer f.mu.Unlock()
	l := f.last
	f.last = &link{offset: l.offset + itemBytes + int64(len(item.Command.Data)+len(item.Result))}
	l.item, l.next, f.newest = item, f.last, extension.PositionOf(item.Command)
	if step := f.bytesMax / 16; l.offset/step != f.last.offset/step { // there may be many readers
		for r := range f.readers {
			if l.offset-r.at.offset > f.bytesMax {
				r.miss(ErrTooSlow)
			}
		}
	}
	f.wake()
}

// Skip reports that the machine has restored a snapshot.
func (f *Feed) Skip() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for r := range f.readers {
		r.miss(ErrRestored)
	}
	f.wake()
}

func (f *Feed) wake() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// A Reader is a position in a feed.
type Reader struct {
	feed      *Feed
	at        *link // nil after err
	err       error
	isStarted bool
	// skipped is the last item that the reader has missed before its start.
	skipped extension.Position
}

// NewReader returns a reader of the following items. Until [Reader.Start], it skips those that it
// misses.
func (f *Feed) NewReader() *Reader {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := &Reader{feed: f, at: f.last}
	f.readers[r] = struct{}{}
	f.hasReaders.Store(true)
	return r
}

// Start makes a missed item an error. It returns the last one that was skipped until now, or zero.
func (r *Reader) Start() (skipped extension.Position) {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.isStarted = true
	return r.skipped
}

// Next returns the next item. It returns the error of ctx only if it would have to wait.
func (r *Reader) Next(ctx context.Context) (Item, error) {
	for {
		item, changed, err := r.poll()
		if changed == nil {
			return item, err
		}
		if ctx.Err() != nil {
			return item, ctx.Err()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// poll returns an item, a channel to wait for, or an error.
func (r *Reader) poll() (item Item, changed <-chan struct{}, err error) {
	f := r.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case r.err != nil:
		return item, nil, r.err
	case r.at != f.last:
		item, r.at = r.at.item, r.at.next
		return item, nil, nil
	case f.changed == nil:
		f.changed = make(chan struct{})
	}
	return item, f.changed, nil
}

// Close releases the items that the reader has not read.
func (r *Reader) Close() {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.end(io.EOF)
}

func (r *Reader) miss(err error) {
	if r.at != r.feed.last {
		r.skipped = r.feed.newest
	}
	if r.at = r.feed.last; r.isStarted {
		r.end(err)
	}
}

func (r *Reader) end(err error) {
	r.at, r.err = nil, err
	delete(r.feed.readers, r)
	r.feed.hasReaders.Store(len(r.feed.readers) > 0)
}
