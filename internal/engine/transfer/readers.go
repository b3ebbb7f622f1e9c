package transfer

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/stream"
	"example.com/raftactor/node"
)

const (
	// readersMax limits the open snapshots. Another one replaces the least recently used.
	readersMax = 16
	// readTimeout is the time for which a snapshot stays open after a request.
	readTimeout = stream.IdleMax
)

// Readers are the snapshots that clients are reading. They are safe for concurrent use.
type Readers struct {
	mu   sync.Mutex
	open []*openSnapshot // guarded by mu; the least recently used comes first
}

type openSnapshot struct {
	node.SnapshotReader
	meta   node.SnapshotMeta
	expiry *time.Timer
}

// Read returns a part of the snapshot at index, and its size. A snapshot that clients are reading
// stays readable when there is a newer one. With zero bytes, the part is as large as possible.
func (r *Readers) Read(
	storage node.Storage, latest node.SnapshotMeta, index node.Index, offset, bytes int64,
) (meta node.SnapshotMeta, size int64, data []byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &openSnapshot{meta: latest}
	k := slices.IndexFunc(r.open, func(s *openSnapshot) bool { return s.meta.Index == index })
	switch {
	case k >= 0:
		s = r.open[k]
		r.open = slices.Delete(r.open, k, k+1)
		s.expiry.Reset(readTimeout)
	case index != latest.Index || index == 0:
		return meta, 0, nil, fmt.Errorf("there is no snapshot at %d: start again", index)
	default:
		if s.SnapshotReader, err = storage.OpenSnapshot(latest); err != nil {
			return meta, 0, nil, fmt.Errorf("opening the snapshot at %d: %w", index, err)
		}
		s.expiry = time.AfterFunc(readTimeout, func() { r.close(s) })
	}
	if r.open = append(r.open, s); len(r.open) > readersMax {
		r.open[0].expiry.Reset(0)
		r.open = r.open[1:]
	}
	if offset > s.Size() && bytes > 0 { // a reader requests parts ahead
		return s.meta, s.Size(), nil, nil
	}
	if offset < 0 || offset > s.Size() || bytes < 0 {
		return meta, 0, nil, fmt.Errorf("offset %d in a snapshot of %d bytes", offset, s.Size())
	}
	data = newPart(min(cmp.Or(bytes, math.MaxInt64), stream.RequestBytesMax, s.Size()-offset))
	if _, err := s.ReadAt(data, offset); err != nil && !errors.Is(err, io.EOF) {
		return meta, 0, nil, fmt.Errorf("reading the snapshot at %d: %w", index, err)
	}
	return s.meta, s.Size(), data, nil
}

// Close closes the snapshots without waiting for their timeouts.
func (r *Readers) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.open {
		s.expiry.Stop()
		_ = s.Close() // it was only read
	}
	r.open = nil
}

// parts has the memory of full parts. As garbage, they raise the peak of a backup from 1.0 to 1.55
// times the memory at rest.
var parts = sync.Pool{New: func() any { return new([stream.PartBytesMax]byte) }}

func newPart(size int64) []byte {
	if size != stream.PartBytesMax {
		return make([]byte, size)
	}
	return parts.Get().(*[stream.PartBytesMax]byte)[:]
}

// Recycle reuses the data that [Readers.Read] has returned. The caller has the only reference.
func Recycle(data []byte) {
	if len(data) == stream.PartBytesMax {
		parts.Put((*[stream.PartBytesMax]byte)(data))
	}
}

func (r *Readers) close(s *openSnapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = slices.DeleteFunc(r.open, func(other *openSnapshot) bool { return other == s })
	s.expiry.Stop()
	_ = s.Close() // it was only read
}
