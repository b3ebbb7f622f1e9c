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

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
)

const (
	// readersMax limits the open snapshots. Opening one more closes the least recently used.
	readersMax = 16
	// readTimeout is the time for which a snapshot stays open after a request.
	readTimeout = stream.IdleMax
)

// Readers are the snapshots that clients are reading. They are safe for concurrent use.
type Readers struct {
	mu       sync.Mutex
	open     []*openSnapshot // guarded by mu; the least recently used comes first
	isClosed bool            // guarded by mu
}

type openSnapshot struct {
	plain  node.SnapshotReader
	meta   node.SnapshotMeta
	expiry *time.Timer
}

// suspend closes the snapshot's file until the next request, if the storage supports that. The
// member cannot know whether a client has received the last part, so a snapshot outlasts its
// backup, and a process may have more groups than descriptors.
func (s *openSnapshot) suspend() {
	stored := node.SnapshotReader(compress.Stored(s.plain))
	if file, ok := hooks.As[hooks.SuspendableReader](stored); ok {
		file.Suspend()
	}
}

// A PartRequest asks for a part of the snapshot at Index.
type PartRequest struct {
	Index node.Index
	// With zero Bytes, the part is as large as possible.
	Offset, Bytes int64
	// AcceptsCompressed asks for the data as it is stored, which may be compressed, instead of the
	// uncompressed data.
	AcceptsCompressed bool
}

// Read returns a part of a snapshot, and the snapshot's size. A snapshot that clients are reading
// stays readable when there is a newer one.
func (r *Readers) Read(
	storage node.Storage, latest node.SnapshotMeta, request PartRequest,
) (meta node.SnapshotMeta, size int64, data []byte, err error) {
	index, offset, bytes := request.Index, request.Offset, request.Bytes
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &openSnapshot{meta: latest}
	k := slices.IndexFunc(r.open, func(s *openSnapshot) bool { return s.meta.Index == index })
	switch {
	case r.isClosed:
		return meta, 0, nil, errors.New("the member has stopped")
	case k >= 0:
		s = r.open[k]
		r.open = slices.Delete(r.open, k, k+1)
		s.expiry.Reset(readTimeout)
	case index != latest.Index || index == 0:
		return meta, 0, nil, fmt.Errorf("there is no snapshot at %d, because it has failed, has "+
			"expired, or was replaced for a different backup: start again", index)
	default:
		if s.plain, err = openPlain(storage, latest); err != nil {
			return meta, 0, nil, fmt.Errorf("opening the snapshot at %d: %w", index, err)
		}
		s.expiry = time.AfterFunc(readTimeout, func() { r.close(s) })
	}
	if r.open = append(r.open, s); len(r.open) > readersMax {
		r.open[0].expiry.Reset(0)
		r.open = r.open[1:]
	}
	defer s.suspend()
	form := s.plain
	if request.AcceptsCompressed {
		form = compress.Stored(s.plain)
	}
	size = form.Size()
	if offset > size && bytes > 0 { // a client reads ahead, possibly past the end
		return s.meta, size, nil, nil
	}
	if offset < 0 || offset > size || bytes < 0 {
		return meta, 0, nil, fmt.Errorf("offset %d in a snapshot of %d bytes", offset, size)
	}
	data = newPart(min(cmp.Or(bytes, math.MaxInt64), stream.RequestBytesMax, size-offset))
	if _, err := form.ReadAt(data, offset); err != nil && !errors.Is(err, io.EOF) {
		return meta, 0, nil, fmt.Errorf("reading the snapshot at %d: %w", index, err)
	}
	return s.meta, size, data, nil
}

// Close closes the snapshots without waiting for their timeouts. Later reads fail. The raft actor
// calls it, and must not block. So if a read is in progress, which may hang at the disk, Close
// leaves the work to a goroutine.
func (r *Readers) Close() {
	if r.mu.TryLock() {
		r.closeAndUnlock()
		return
	}
	go func() {
		r.mu.Lock()
		r.closeAndUnlock()
	}()
}

func (r *Readers) closeAndUnlock() {
	defer r.mu.Unlock()
	for _, s := range r.open {
		s.expiry.Stop()
		_ = s.plain.Close() // it was only read
	}
	r.open, r.isClosed = nil, true
}

// parts is a pool of buffers for full-size parts. Without it, their garbage raises the peak memory
// of a backup from 1.0 to 1.55 times the memory at rest.
var parts = sync.Pool{New: func() any { return new([stream.PartBytesMax]byte) }}

func newPart(size int64) []byte {
	if size != stream.PartBytesMax {
		return make([]byte, size)
	}
	return parts.Get().(*[stream.PartBytesMax]byte)[:]
}

// Recycle reuses the data that [Readers.Read] has returned. The caller must hold the only
// reference.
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
	_ = s.plain.Close() // it was only read
}
