package link

import "github.com/asynkron/protoactor-go/actor"

// A watch is a raft actor in another system, and the actor that watches it.
type watch struct{ watcher, watched string }

func (p *peer) addWatch(w watch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watches == nil {
		p.watches = map[watch]struct{}{}
	}
	p.watches[w] = struct{}{}
}

// removeWatch reports whether there was such a watch.
func (p *peer) removeWatch(w watch) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, exists := p.watches[w]
	delete(p.watches, w)
	return exists
}

// endWatches reports the end of all watched actors, because the connection is lost.
func (p *peer) endWatches() {
	p.mu.Lock()
	watches := p.watches
	p.watches = nil
	p.mu.Unlock()
	for w := range watches {
		p.t.terminated(w.watcher, actor.NewPID(p.address, w.watched),
			actor.TerminatedReason_AddressTerminated)
	}
}

// terminated reports the end of a watched actor.
func (t *Transport) terminated(watcher string, who *actor.PID, why actor.TerminatedReason) {
	if process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(watcher); exists {
		process.SendSystemMessage(t.localPID(watcher, 0), &actor.Terminated{Who: who, Why: why})
	}
}
