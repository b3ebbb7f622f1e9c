package value

import (
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/locks"
)

// A sharedImage caches a capture of the state for a short time, so that many readers of the whole
// state need only one capture. The zero value is empty, and safe for concurrent use.
type sharedImage struct {
	mu      locks.Mutex   // held while the capture waits for the state
	current *countedImage // guarded by mu
	expiry  *time.Timer   // guarded by mu
}

// A countedImage is an image with a reference count. The last Release releases the image.
type countedImage struct {
	image
	// index is the applied index at the time of the capture.
	index raft.Index
	users atomic.Int32
}

func (c *countedImage) Release() {
	if c.users.Add(-1) == 0 {
		c.image.Release()
	}
}

// get returns an image that includes all commands up to minIndex, which the caller must release. If
// the cached image is too old, get captures a new one, at the index applied.
func (s *sharedImage) get(
	minIndex, applied raft.Index, capture func() (image, error),
) (*countedImage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil || s.current.index < minIndex {
		s.dropLocked()
		start := time.Now()
		captured, err := capture()
		if err != nil {
			return nil, err
		}
		s.current = &countedImage{image: captured, index: applied}
		s.current.users.Add(1)
		// Keep the image for ten times as long as its capture took, so that the captures for
		// watchers block commands for at most a tenth of the time.
		s.expiry = time.AfterFunc(max(time.Second, 10*time.Since(start)), s.drop)
	}
	s.current.users.Add(1)
	return s.current, nil
}

func (s *sharedImage) drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropLocked()
}

func (s *sharedImage) dropLocked() {
	if s.current != nil {
		s.expiry.Stop()
		s.current.Release()
		s.current = nil
	}
}
