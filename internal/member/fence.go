package member

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	raft "example.com/raftactor/actor"
)

// A Fence proposes commands during one leadership. It is safe for concurrent use.
type Fence struct {
	member  *Member
	leading context.Context
	term    raft.Term
	client  *raft.Client
	// users counts the leadership and the commands in flight. The last one closes the client, so
	// each command gets its outcome. A wait for a lock would stop the time of testing/synctest.
	users atomic.Int64
}

func (m *Member) newFence(leading context.Context, term raft.Term) *Fence {
	f := &Fence{member: m, leading: leading, term: term, client: m.NewFencedClient(term)}
	f.users.Add(1)
	context.AfterFunc(leading, f.release)
	return f
}

// Context returns a context that ends with the leadership.
func (f *Fence) Context() context.Context { return f.leading }

// Term returns the term of the leadership.
func (f *Fence) Term() raft.Term { return f.term }

// Propose is [raft.Client.Propose] within the leadership.
func (f *Fence) Propose(ctx context.Context, command []byte) (raft.Result, error) {
	if !f.enter() {
		return raft.Result{}, f.ended()
	}
	result, err := f.client.Propose(ctx, command)
	return result, f.leave(err)
}

// ProposeAsync is Propose without waiting. It calls done exactly once, maybe before it returns.
// done may be nil.
func (f *Fence) ProposeAsync(ctx context.Context, command []byte, done func(raft.Result, error)) {
	if done == nil {
		done = func(raft.Result, error) {}
	}
	if !f.enter() {
		done(raft.Result{}, f.ended())
		return
	}
	finish := func(result raft.Result, err error) { done(result, f.leave(err)) }
	if err := f.client.TryProposeAsync(ctx, command, finish); err != nil {
		finish(raft.Result{}, err)
	}
}

// enter reports whether the leadership lasts. Then the caller must call leave.
func (f *Fence) enter() bool {
	f.users.Add(1)
	if f.leading.Err() != nil {
		f.release()
		return false
	}
	return true
}

func (f *Fence) release() {
	if f.users.Add(-1) == 0 {
		f.client.Close()
	}
}

// leave returns the error of a command. One that the end of the leadership has kept from being
// applied is fenced, even if its context has ended first: that may be the leadership's.
func (f *Fence) leave(err error) error {
	f.release()
	switch {
	case err == nil:
		return nil
	case f.leading.Err() != nil && errors.Is(err, raft.ErrNotApplied):
		return f.ended()
	}
	return f.member.Explain(err)
}

func (f *Fence) ended() error {
	return fmt.Errorf("raftactor: proposing: %w: %w: the leadership with the token %d has ended",
		raft.ErrNotApplied, raft.ErrFenced, f.term)
}
