package raftactor

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/reenter"
)

// A Value is a replicated value of type S. Commands of type C change it, and have results of type
// R. All methods are safe for concurrent use.
type Value[S, C, R any] struct {
	handle
	client     *raft.Client
	machine    *machine[S, C, R]
	askTimeout time.Duration
	// isClient: there is no member in this process.
	isClient bool

	// hasCaughtUp: the member has applied the commands from before its start.
	hasCaughtUp atomic.Bool
	// starts holds commands back while subscriptions look for their first index.
	starts gate
	// reading has the state that an actor sees in AskRead, and subscribers end its subscription.
	reading     reenter.Table[raft.Result]
	subscribers reenter.Table[context.CancelFunc]
}

func newValue[S, C, R any](member *group.Member, o Options, m *machine[S, C, R]) *Value[S, C, R] {
	return &Value[S, C, R]{
		handle: handle{member}, client: member.Client(), machine: m,
		askTimeout: cmp.Or(o.Limits.RequestTimeout, 5*time.Second),
	}
}
