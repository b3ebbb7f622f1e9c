package watches

import (
	"errors"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// A Table has watches by their owner, which is a connection or a stream. It is safe for concurrent
// use.
type Table struct {
	system *actor.ActorSystem
	self   *actor.PID

	mu      sync.Mutex
	owners  map[any]map[watch]bool // guarded by mu
	count   int                    // guarded by mu; of all owners
	watched map[string]bool        // guarded by mu; the actors that the table watches
}

// A watch is the address and the id of a watcher, and the name of an actor here.
type watch struct{ address, id, watched string }

const (
	// countMax limits the watches of all owners, ownerCountMax those of one, and watchBytesMax the
	// names in a watch.
	countMax      = 1 << 16
	ownerCountMax = 1 << 14
	watchBytesMax = 2 << 10
)

var errLimit = errors.New("too many watches, or too long a name in one")

// New returns a table, which is a process of the system until Close.
func New(system *actor.ActorSystem) *Table {
	t := &Table{system: system, owners: map[any]map[watch]bool{}, watched: map[string]bool{}}
	registry := system.ProcessRegistry
	t.self, _ = registry.Add(t, "raft-remote/watches/"+registry.NextId())
	return t
}

// Close removes the process.
func (t *Table) Close() { t.system.ProcessRegistry.Remove(t.self) }

// Add adds a watch, unless it exceeds a limit.
func (t *Table) Add(owner any, watcher *actor.PID, watched string) error {
	isFirst, err := t.record(owner, watch{watcher.Address, watcher.Id, watched})
	if isFirst {
		process, _ := t.system.ProcessRegistry.GetLocal(watched) // or the dead letters, which reply
		process.SendSystemMessage(t.system.NewLocalPID(watched),
			&actor.Watch{Watcher: t.system.NewLocalPID(t.self.Id)})
	}
	return err
}

func (t *Table) record(owner any, w watch) (isFirst bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch own := t.owners[owner]; {
	case own[w]:
		return false, nil
	case t.count >= countMax, len(own) >= ownerCountMax,
		len(w.address)+len(w.id)+len(w.watched) > watchBytesMax:
		return false, errLimit
	case own == nil:
		t.owners[owner] = map[watch]bool{}
	}
	isFirst = !t.watched[w.watched]
	t.owners[owner][w], t.watched[w.watched] = true, true
	t.count++
	return isFirst, nil
}

// Remove removes a watch, if it exists.
func (t *Table) Remove(owner any, watcher *actor.PID, watched string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if w := (watch{watcher.Address, watcher.Id, watched}); t.owners[owner][w] {
		delete(t.owners[owner], w)
		t.count--
	}
}

// RemoveAll removes the watches of an owner that has ended.
func (t *Table) RemoveAll(owner any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count -= len(t.owners[owner])
	delete(t.owners, owner)
}

// SendSystemMessage implements [actor.Process]. It reports the end of an actor to its watchers.
func (t *Table) SendSystemMessage(_ *actor.PID, message any) {
	if terminated, ok := message.(*actor.Terminated); ok {
		for _, watcher := range t.take(terminated.Who.GetId()) {
			if process, exists := t.system.ProcessRegistry.Get(watcher); exists {
				process.SendSystemMessage(watcher, terminated)
			}
		}
	}
}

// take removes the watchers of an actor, and returns them.
func (t *Table) take(watched string) (watchers []*actor.PID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.watched, watched)
	for _, own := range t.owners {
		for w := range own {
			if w.watched == watched {
				delete(own, w)
				watchers = append(watchers, actor.NewPID(w.address, w.id))
			}
		}
	}
	t.count -= len(watchers)
	return watchers
}

// SendUserMessage implements [actor.Process]. It does nothing.
func (*Table) SendUserMessage(*actor.PID, any) {}

// Stop implements [actor.Process]. It does nothing.
func (*Table) Stop(*actor.PID) {}
