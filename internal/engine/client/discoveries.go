package client

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// discoveries contains what a client knows about its group. The clients that NewSibling derives
// from it share the same value. It is safe for concurrent use. Callers must not modify the slices
// that they pass or receive.
type discoveries struct {
	groupID atomic.Uint64
	// hasFirstLeft is true if the group once had a member at the first configured address, and has
	// none there now.
	hasFirstLeft atomic.Bool

	mu sync.Mutex
	// Guarded by mu.

	// known lists the configured members, followed by the voters that the client has discovered.
	known []*actor.PID
	// sources are the members that can serve streams. Unlike known, they include the voters that
	// must not get requests because of their older version.
	sources []*actor.PID
}

// init sets the configured members, unless another client that shares d has already done so.
func (d *discoveries) init(given []*actor.PID) {
	if d.members() == nil {
		d.setKnown(given)
	}
}

func (d *discoveries) members() []*actor.PID {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.known
}

func (d *discoveries) setKnown(known []*actor.PID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.known, d.sources = known, known
}

// streamSources returns the members that can serve a stream of applied commands.
func (d *discoveries) streamSources() []*actor.PID {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.sources
}

func (d *discoveries) setSources(sources []*actor.PID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sources = sources
}
