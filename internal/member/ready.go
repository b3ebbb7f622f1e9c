package member

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
)

// sharedReadTimeoutMin is the least timeout of a request that several callers share. After any
// failure, each of them makes its own, whose error has its cause.
const sharedReadTimeoutMin = 200 * time.Millisecond

// crowdMin is the number of callers from which on they share requests at a slow member, too.
// Separate requests would soon wait for room in the client.
const crowdMin = 1024

// sharedReads lets concurrent callers of Ready share one request. It is sent after they have all
// arrived, so it is linearizable for each of them. The zero value is ready for use.
type sharedReads struct {
	// callers counts the calls of Ready that are in progress.
	callers atomic.Int64
	// took is the duration of the last request that has succeeded.
	took atomic.Int64

	mu sync.Mutex
	// Guarded by mu.

	// next is the request that has not been sent, or nil.
	next      *sharedRead
	isSending bool
}

type sharedRead struct {
	done chan struct{}
	// index and err are set before done is closed.
	index raft.Index
	err   error
}

// Ready waits until the member has applied all acknowledged commands, and returns its index.
func (m *Member) Ready(ctx context.Context) (raft.Index, error) {
	defer m.reads.callers.Add(-1)
	if m.reads.isWorthSharing(m.reads.callers.Add(1)) && m.reads.hasTimeToShare(ctx) {
		shared := m.joinRead()
		select {
		case <-shared.done:
			if shared.err == nil {
				return shared.index, nil
			}
		case <-ctx.Done():
		}
	}
	return m.requestReady(ctx)
}

func (m *Member) requestReady(ctx context.Context) (raft.Index, error) {
	start := time.Now()
	index, err := m.Client().Ready(ctx, m.pid)
	if err == nil {
		m.reads.took.Store(int64(time.Since(start)))
	}
	return index, err
}

// timeout returns that of a shared request. It is longer on a slow link.
func (s *sharedReads) timeout() time.Duration {
	return max(sharedReadTimeoutMin, 3*time.Duration(s.took.Load()))
}

// isWorthSharing reports whether so many callers gain by sharing. A caller waits for two shared
// requests, and loses both waits if they time out. At a slow member, that would take seconds.
func (s *sharedReads) isWorthSharing(callers int64) bool {
	return callers >= crowdMin || callers > 1 && s.timeout() == sharedReadTimeoutMin
}

// hasTimeToShare reports whether a caller has time for a request of its own, after it has waited
// for two shared ones: that in flight, and the next.
func (s *sharedReads) hasTimeToShare(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() == nil && (!ok || time.Until(deadline) > 2*s.timeout())
}

func (m *Member) joinRead() *sharedRead {
	s := &m.reads
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil {
		s.next = &sharedRead{done: make(chan struct{})}
	}
	if !s.isSending {
		s.isSending = true
		go m.sendReads()
	}
	return s.next
}

// sendReads sends one shared request after the other, until no caller waits.
func (m *Member) sendReads() {
	s := &m.reads
	for {
		s.mu.Lock()
		shared := s.next
		s.next, s.isSending = nil, shared != nil
		s.mu.Unlock()
		if shared == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), s.timeout())
		shared.index, shared.err = m.requestReady(ctx)
		cancel()
		close(shared.done)
		runtime.Gosched() // callers with a reply can join the next request
	}
}
