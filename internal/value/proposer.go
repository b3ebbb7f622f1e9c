package value

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/reenter"
)

// A Proposer sends encoded commands, for goroutines and for actors. It is safe for concurrent use.
type Proposer struct {
	route      route
	askTimeout time.Duration
	// starts holds commands back while subscriptions look for their first index.
	starts *gate
}

// A route leads to the log. It is a [groupRoute] or a [member.Fence].
type route interface {
	Propose(ctx context.Context, command []byte) (raft.Result, error)
	// ProposeAsync calls done exactly once, maybe before it returns.
	ProposeAsync(ctx context.Context, command []byte, done func(raft.Result, error))
}

// NewProposer returns a proposer whose commands go to any leader of a group.
func NewProposer(g *group.Group, askTimeout time.Duration) *Proposer {
	return &Proposer{route: groupRoute{g}, askTimeout: askTimeout, starts: new(gate)}
}

// Fenced returns a proposer whose commands are only applied within one leadership. They wait for
// the same subscriptions as those of p.
func (p *Proposer) Fenced(f *member.Fence) *Proposer {
	return &Proposer{route: f, askTimeout: p.askTimeout, starts: p.starts}
}

// Propose returns the reply to a command.
func (p *Proposer) Propose(ctx context.Context, command []byte) (raft.Result, error) {
	p.starts.wait(ctx)
	return p.route.Propose(ctx, command)
}

// Ask returns at once, and has done called in a later turn of the actor. If encode fails, done gets
// its error in the same way.
func (p *Proposer) Ask(
	ctx actor.Context, encode func() ([]byte, error), done func(raft.Result, error),
) {
	timeout, cancel := context.WithTimeout(context.Background(), p.askTimeout)
	finish := reenter.Callback(ctx, cancel, done)
	command, err := encode()
	if err != nil {
		finish(raft.Result{}, err)
		return
	}
	p.starts.after(timeout, func() { p.route.ProposeAsync(timeout, command, finish) })
}

// A groupRoute leads to any leader. Its errors have the failure of the member in this process.
type groupRoute struct{ group *group.Group }

func (r groupRoute) Propose(ctx context.Context, command []byte) (raft.Result, error) {
	reply, err := r.group.Client().Propose(ctx, command)
	return reply, r.explain(err)
}

func (r groupRoute) ProposeAsync(
	ctx context.Context, command []byte, done func(raft.Result, error),
) {
	finish := func(reply raft.Result, err error) { done(reply, r.explain(err)) }
	if err := ctx.Err(); err != nil { // the command has spent its time at the gate
		finish(raft.Result{}, fmt.Errorf("raftactor: proposing: %w: no leader has confirmed "+
			"the start of a subscription: %w", raft.ErrNotApplied, err))
	} else if err := r.group.Client().TryProposeAsync(ctx, command, finish); err != nil {
		finish(raft.Result{}, err)
	}
}

func (r groupRoute) explain(err error) error {
	if err == nil {
		return nil
	}
	return r.group.Explain(err)
}
