package raftcluster

import (
	"sync"

	"example.com/raftactor/cluster/internal/topics"
)

// A changeOrder runs the changes of one subscription in the order of their arrival, and those of
// different subscriptions concurrently. The zero value is ready. It is safe for concurrent use.
type changeOrder struct {
	mu sync.Mutex
	// newest has a channel for each subscription with unfinished changes, which is closed when the
	// newest of them ends. It is guarded by mu.
	newest map[topics.Subscription]chan struct{}
}

// start runs change on a new goroutine, after the earlier changes of s.
func (o *changeOrder) start(s topics.Subscription, change func()) {
	done := make(chan struct{})
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.newest == nil {
		o.newest = map[topics.Subscription]chan struct{}{}
	}
	earlier := o.newest[s]
	o.newest[s] = done
	go func() {
		if earlier != nil {
			<-earlier
		}
		change()
		close(done)
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.newest[s] == done {
			delete(o.newest, s)
		}
	}()
}
