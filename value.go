package raftactor

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/reenter"
)

// A Value is a replicated value of type S. Commands of type C change it, and have results of type
// R. All methods are safe for concurrent use.
type Value[S, C, R any] struct {
	handle
	client  *raft.Client
	machine *machine[S, C, R]
	states  stateReader[S]

	// hasCaughtUp: the member has applied the commands from before its start.
	hasCaughtUp atomic.Bool
	// starts holds commands back while subscriptions look for their first index.
	starts gate
	// reading has the state that an actor sees in AskRead, and subscribers end its subscription.
	reading     reenter.Table[stateCopy[S]]
	subscribers reenter.Table[context.CancelFunc]
}

// newValue returns the value of a member or a client, whose machine stays empty.
func newValue[S, C, R any](h handle, o Options, m *machine[S, C, R]) *Value[S, C, R] {
	v := &Value[S, C, R]{
		handle: h, client: h.group.Client(), machine: m,
		states: stateReader[S]{
			group: h.group, member: h.member, encoding: m.encoding,
			pollers: sync.OnceValue(h.group.NewPollingClient), askTimeout: o.askTimeout(),
			warnAmbiguous: m.warnAmbiguous,
		},
	}
	if h.member != nil {
		v.states.local = m.state
		context.AfterFunc(h.group.Running(), m.close)
		v.startAlarms()
	}
	return v
}

func (v *Value[S, C, R]) reader() *stateReader[S] { return &v.states }

// askTimeout returns the timeout of an actor's requests.
func (o Options) askTimeout() time.Duration {
	return cmp.Or(o.Limits.RequestTimeout, 5*time.Second)
}
