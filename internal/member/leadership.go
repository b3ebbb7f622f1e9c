package member

import (
	"context"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
)

// A leadership tracks the terms in which the member leads. It is safe for concurrent use.
type leadership struct {
	mu sync.Mutex
	// Guarded by mu.

	// leading is done when the member does not lead in term any more. It is nil before the first
	// term.
	leading context.Context
	end     context.CancelFunc
	term    raft.Term
	// begun is closed when the member begins to lead. It is nil while no caller waits.
	begun chan struct{}
	// deposedAt is the end of the member's last leadership, or zero.
	deposedAt time.Time
	// leaderLostAt is the time since which the member has known no leader, or zero.
	leaderLostAt time.Time
}

func (l *leadership) leaderlessSince() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leaderLostAt
}

// isRecent reports whether the member leads, or stopped leading less than the given duration ago.
func (l *leadership) isRecent(within time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isLeading() || time.Since(l.deposedAt) < within
}

// isLeading is called with mu held.
func (l *leadership) isLeading() bool { return l.leading != nil && l.leading.Err() == nil }

func (l *leadership) update(running context.Context, e *raft.LeaderChanged) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isLeading() {
		l.deposedAt = time.Now()
		l.end()
	}
	if e.Leader != 0 {
		l.leaderLostAt = time.Time{}
	} else if l.leaderLostAt.IsZero() {
		l.leaderLostAt = time.Now()
	}
	if e.Leader != e.Member {
		return
	}
	l.term = e.Term
	l.leading, l.end = context.WithCancel(running)
	if l.begun != nil {
		close(l.begun)
		l.begun = nil
	}
}

// current returns the context and the term of the current leadership. If the member does not lead,
// it returns a channel that is closed when the next leadership begins.
func (l *leadership) current() (context.Context, raft.Term, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isLeading() {
		return l.leading, l.term, nil
	}
	if l.begun == nil {
		l.begun = make(chan struct{})
	}
	return nil, 0, l.begun
}

// AwaitLeadership waits until the member leads, and has applied all entries of earlier leaders. It
// returns a context that ends with the leadership, and the term. The error is ctx.Err() or
// [raft.ErrClosed].
func (m *Member) AwaitLeadership(ctx context.Context) (context.Context, raft.Term, error) {
	for ctx.Err() == nil && m.Accepting().Err() == nil {
		leading, term, begun := m.leadership.current()
		if leading == nil {
			select {
			case <-begun:
			case <-ctx.Done():
			case <-m.Accepting().Done():
			}
		} else if _, err := m.Ready(leading); err == nil {
			return leading, term, nil
		}
	}
	if ctx.Err() != nil {
		return nil, 0, ctx.Err()
	}
	return nil, 0, raft.ErrClosed
}
