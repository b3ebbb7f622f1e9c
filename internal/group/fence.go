package group

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A Fence proposes commands during one leadership. It is safe for concurrent use.
type Fence struct {
	member  *Member
	leading context.Context
	term    raft.Term
	client  *raft.Client
	// inflight is locked for reading by each command. So the client outlives the leadership until
	// they have their outcomes.
	inflight sync.RWMutex
}

func (m *Member) newFence(leading context.Context, term raft.Term) *Fence {
	// The configuration is valid.
	client, _ := raft.NewClientWithConfig(m.system, raft.ClientConfig{
		Members: []*actor.PID{m.pid}, Term: term, Version: &m.version, Logger: m.logger,
	})
	f := &Fence{member: m, leading: leading, term: term, client: client}
	context.AfterFunc(leading, func() {
		f.inflight.Lock()
		defer f.inflight.Unlock()
		client.Close()
	})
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
func (f *Fence) ProposeAsync(ctx context.Context, command []byte, done func(raft.Result, error)) {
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
func (f *Fence) enter() bool { return f.leading.Err() == nil && f.inflight.TryRLock() }

// leave returns the error of a command. One that the end of the leadership has kept from being
// applied is fenced, even if its context has ended first: that may be the leadership's.
func (f *Fence) leave(err error) error {
	f.inflight.RUnlock()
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
