package raftremote

import (
	"maps"
	"slices"
	"sync"
)

// remotingConns contains the open connections that Proto.Actor's remoting in other systems has
// dialed. It is safe for concurrent use.
type remotingConns struct {
	mu   sync.Mutex
	open map[*authenticated]struct{} // guarded by mu
}

// add adds a connection, unless there are countMax already. It reports whether it has done so.
func (r *remotingConns) add(c *authenticated, countMax int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.open) >= countMax {
		return false
	}
	if r.open == nil {
		r.open = map[*authenticated]struct{}{}
	}
	r.open[c] = struct{}{}
	return true
}

func (r *remotingConns) remove(c *authenticated) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.open, c)
}

func (r *remotingConns) all() []*authenticated {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.open))
}
