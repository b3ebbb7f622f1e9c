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

// changes runs a feed while there are watchers, so that writes cost nothing more without any.
type changes struct {
	system *actor.ActorSystem
	kv     *value

	mu    sync.Mutex
	users int   // guarded by mu
	feed  *feed // guarded by mu
}

// acquire returns the feed, which runs until release.
func (c *changes) acquire() (f *feed, release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users++; c.users == 1 {
		f := &feed{kv: c.kv, started: make(chan struct{}), prefixes: map[chan *change]string{}}
		c.feed, f.pid = f, c.system.Root.Spawn(actor.PropsFromFunc(f.receive))
	}
	return c.feed, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.users--; c.users == 0 {
			c.system.Root.Stop(c.feed.pid) // which ends its subscription
		}
	}
}

// A feed is an actor that follows the store, and passes each change to the watchers of its key.
// They share one subscription, and none has a copy of the store.
type feed struct {
	kv  *value
	pid *actor.PID
	// revision is that of the store after the last command. Owned by the actor.
	revision uint64
	// started is closed when the first subscription has begun.
	started chan struct{}
	start   sync.Once

	mu       sync.Mutex
	prefixes map[chan *change]string // guarded by mu
}

func (f *feed) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		f.subscribe(ctx)
	case *raftactor.SubscriptionEnded:
		if errors.Is(m.Err, raft.ErrCompacted) {
			f.subscribe(ctx)
		}
	case *raftactor.Applied[write, outcome]:
		if m.Result.Before != m.Result.After {
			f.revision++
			f.publish(&change{f.revision, listed{m.Command.Key, m.Command.entry(f.revision)}})
		}
		for _, key := range m.Result.Expired {
			f.revision++
			f.publish(&change{f.revision, listed{Key: key}})
		}
	}
}

func (f *feed) subscribe(ctx actor.Context) {
	f.kv.AskRead(ctx, func(s *store, err error) {
		if err == nil {
			f.revision = s.Revision
			f.kv.Subscribe(ctx) // begins after this state
			f.publish(nil)
			f.start.Do(func() { close(f.started) })
			return
		}
		select {
		case <-f.kv.Done():
		default: // there is no leader yet
			f.subscribe(ctx)
		}
	})
}

// publish passes a change on. After nil, all watchers have missed changes.
func (f *feed) publish(next *change) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for watcher, prefix := range f.prefixes {
		switch {
		case next != nil && !strings.HasPrefix(next.Key, prefix):
		case next != nil && len(watcher) < backlogMax:
			watcher <- next
		default:
			close(watcher)
			delete(f.prefixes, watcher)
		}
	}
}

// watch returns the changes of the keys with a prefix. The channel is closed if one is missed.
func (f *feed) watch(prefix string) (watcher chan *change, stop func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	watcher = make(chan *change, backlogMax)
	f.prefixes[watcher] = prefix
	return watcher, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.prefixes, watcher)
	}
}
