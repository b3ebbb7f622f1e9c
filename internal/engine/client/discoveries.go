package client

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// discoveries has what a client and its siblings know of their group. It is safe for concurrent
// use. No caller may change the slices that it passes or gets.
type discoveries struct {
	groupID atomic.Uint64
	// hasFirstLeft: the group has had a member at the first given address, and has none now.
	hasFirstLeft atomic.Bool

	mu sync.Mutex
	// Guarded by mu.

	// known are the members from the configuration, and then the voters that they name.
	known []*actor.PID
	// sources are the members for streams. They include the voters that may get no requests.
	sources []*actor.PID
}

// init begins with the members from the configuration, unless a sibling has done so.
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

// streamSources returns the members at which a stream may go on.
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
