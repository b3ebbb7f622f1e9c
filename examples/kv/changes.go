package main

import (
	"errors"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// backlogMax limits the changes that wait for a watcher.
const backlogMax = 4096

// A change is the entry that a key has from a revision of the store on.
type change struct {
	revision uint64
	listed
}

// changes is an actor that follows the store, and passes each change to the watchers of its key.
// They share one subscription, and none has a copy of the store.
type changes struct {
	kv *value
	// revision is that of the store after the last command. Owned by the actor.
	revision uint64
	// started is closed when the first subscription has begun.
	started chan struct{}
	start   sync.Once

	mu       sync.Mutex
	prefixes map[chan *change]string // guarded by mu
}

func startChanges(system *actor.ActorSystem, kv *value) *changes {
	c := &changes{kv: kv, started: make(chan struct{}), prefixes: map[chan *change]string{}}
	system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return c }))
	return c
}

func (c *changes) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		c.subscribe(ctx)
	case *raftactor.SubscriptionEnded:
		if errors.Is(m.Err, raft.ErrCompacted) {
			c.subscribe(ctx)
		}
	case *raftactor.Applied[write, outcome]:
		if m.Result.Before != m.Result.After {
			c.revision++
			c.publish(&change{c.revision, listed{m.Command.Key, m.Command.entry(c.revision)}})
		}
	}
}

func (c *changes) subscribe(ctx actor.Context) {
	c.kv.AskRead(ctx, func(s *store, err error) {
		if err == nil {
			c.revision = s.Revision
			c.kv.Subscribe(ctx) // begins after this state
			c.publish(nil)
			c.start.Do(func() { close(c.started) })
			return
		}
		select {
		case <-c.kv.Done():
		default: // there is no leader yet
			c.subscribe(ctx)
		}
	})
}

// publish passes a change on. After nil, all watchers have missed changes.
func (c *changes) publish(next *change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for watcher, prefix := range c.prefixes {
		switch {
		case next != nil && !strings.HasPrefix(next.Key, prefix):
		case next != nil && len(watcher) < backlogMax:
			watcher <- next
		default:
			close(watcher)
			delete(c.prefixes, watcher)
		}
	}
}

// watch returns the changes of the keys with a prefix. The channel is closed if one is missed.
func (c *changes) watch(prefix string) (watcher chan *change, stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	watcher = make(chan *change, backlogMax)
	c.prefixes[watcher] = prefix
	return watcher, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.prefixes, watcher)
	}
}
