package member

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
)

// A Fence proposes commands that can take effect only within one term in which this member leads.
// It is safe for concurrent use.
type Fence struct {
	member  *Member
	leading context.Context
	term    raft.Term
	client  *client.Client
	// users is a reference count: one for the leadership, and one for each command in flight. The
	// last release closes the client, so each command gets its outcome. It is not a lock, because
	// waiting for a lock would stop the fake clock of testing/synctest.
	users atomic.Int64
}

func (m *Member) newFence(leading context.Context, term raft.Term) *Fence {
	f := &Fence{member: m, leading: leading, term: term, client: m.NewFencedClient(leading, term)}
	f.users.Add(1)
	context.AfterFunc(leading, f.release)
	return f
}

// Context returns a context that ends with the leadership.
func (f *Fence) Context() context.Context { return f.leading }

// Term returns the term of the leadership.
func (f *Fence) Term() raft.Term { return f.term }

// Propose is [client.Client.Propose] within the leadership.
func (f *Fence) Propose(ctx context.Context, command []byte) (raft.Result, error) {
	if !f.enter() {
		return raft.Result{}, f.ended()
	}
	result, err := f.client.Propose(ctx, command)
	return result, f.leave(err)
}

// Ask is [client.Client.AskFor] within the leadership.
func (f *Fence) Ask(sender *actor.PID, c client.Call) {
	done := c.Done
	if done == nil {
		done = f.reportFailure
	}
	if !f.enter() {
		done(raft.Result{}, f.ended())
		return
	}
	c.Done = func(result raft.Result, err error) { done(result, f.leave(err)) }
	f.client.AskFor(sender, c)
}

func (f *Fence) reportFailure(_ raft.Result, err error) {
	if err != nil {
		f.LogFailure(err)
	}
}

// LogFailure logs the error of a command that has no callback. The member's shutdown does not
// return that error: every leadership may end with failed commands, and the next leader continues
// from the replicated state.
func (f *Fence) LogFailure(err error) { f.member.Client().Failures().Log(err) }

// enter reports whether the leadership still lasts. If it returns true, the caller must call leave.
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
		f.member.CloseFencedClient(f.client)
	}
}

// leave ends a command that enter has admitted, and returns the error for the caller. If the
// leadership has ended and the command was not applied, the error is ErrFenced. This holds even if
// the command's context ended first, because that context may be the leadership's own.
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
