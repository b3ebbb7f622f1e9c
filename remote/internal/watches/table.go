package watches

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
)

// A Table stores watches by their owner, which is a connection or a stream. It is safe for
// concurrent use.
type Table struct {
	system *actor.ActorSystem
	self   *actor.PID

	mu       sync.Mutex
	owners   map[any]map[watch]string // guarded by mu; the value is the local actor's name
	count    int                      // guarded by mu; of all owners
	watched  map[string]bool          // guarded by mu; the actors that the table watches
	isClosed bool                     // guarded by mu
}

// A watch contains the PID of a watcher, and the PID that the watcher uses for the local actor.
type watch struct{ watcher, known pid }

type pid struct{ address, id string }

func newWatch(watcher, known *actor.PID) watch {
	return watch{pid{watcher.Address, watcher.Id}, pid{known.Address, known.Id}}
}

func (p pid) bytes() int { return len(p.address) + len(p.id) }

// tables numbers the tables.
var tables atomic.Uint64

const (
	// countMax limits the watches of all owners together, and ownerCountMax the watches of one
	// owner. watchBytesMax limits the size of the PIDs in a watch.
	countMax      = 1 << 16
	ownerCountMax = 1 << 14
	watchBytesMax = 2 << 10
)

var errLimit = errors.New("too many watches, or too long a name in one")

// New returns a table, which is a process of the system until Close.
func New(system *actor.ActorSystem) *Table {
	t := &Table{system: system, owners: map[any]map[watch]string{}, watched: map[string]bool{}}
	registry := system.ProcessRegistry
	t.self, _ = registry.Add(t, fmt.Sprint("raft-remote/watches/$", tables.Add(1)))
	return t
}

// Close unregisters the table's process as soon as all watched actors have ended.
func (t *Table) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isClosed = true
	t.removeIfDone()
}

func (t *Table) removeIfDone() {
	if t.isClosed && len(t.watched) == 0 {
		t.system.ProcessRegistry.Remove(t.self)
	}
}

// Add adds a watch on the local actor with the given name, unless that would exceed a limit. The
// Terminated message that the watcher receives contains known, the PID by which it knows the actor.
func (t *Table) Add(owner any, watcher, known *actor.PID, name string) error {
	isFirst, err := t.record(owner, newWatch(watcher, known), name)
	if !isFirst {
		return err
	}
	watched := actor.NewPID(delivery.NoAddress, name)
	if process, exists := t.system.ProcessRegistry.GetLocal(name); exists {
		process.SendSystemMessage(watched,
			&actor.Watch{Watcher: actor.NewPID(delivery.NoAddress, t.self.Id)})
	} else {
		t.SendSystemMessage(t.self,
			&actor.Terminated{Who: watched, Why: actor.TerminatedReason_NotFound})
	}
	return nil
}

func (t *Table) record(owner any, w watch, name string) (isFirst bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := t.owners[owner]
	switch _, exists := own[w]; {
	case exists:
		return false, nil
	case t.count >= countMax, len(own) >= ownerCountMax,
		w.watcher.bytes()+w.known.bytes() > watchBytesMax:
		return false, errLimit
	case own == nil:
		t.owners[owner] = map[watch]string{}
	}
	if t.isClosed {
		t.system.ProcessRegistry.Add(t, t.self.Id) // register again, until this watch has ended
	}
	isFirst = !t.watched[name]
	t.owners[owner][w], t.watched[name] = name, true
	t.count++
	return isFirst, nil
}

// Remove removes a watch, if it exists.
func (t *Table) Remove(owner any, watcher, known *actor.PID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := newWatch(watcher, known)
	if _, exists := t.owners[owner][w]; exists {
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
		for _, w := range t.take(terminated.Who.GetId()) {
			Notify(t.system, actor.NewPID(w.watcher.address, w.watcher.id),
				actor.NewPID(w.known.address, w.known.id), terminated.Why)
		}
	}
}

// Notify sends Terminated to a watcher, if that exists.
func Notify(system *actor.ActorSystem, watcher, who *actor.PID, why actor.TerminatedReason) {
	if process, exists := delivery.Find(system, watcher); exists {
		process.SendSystemMessage(watcher, &actor.Terminated{Who: who, Why: why})
	}
}

// take removes the watches on an actor, and returns them.
func (t *Table) take(name string) (taken []watch) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.watched, name)
	for _, own := range t.owners {
		for w, watched := range own {
			if watched == name {
				delete(own, w)
				taken = append(taken, w)
			}
		}
	}
	t.count -= len(taken)
	t.removeIfDone()
	return taken
}

// SendUserMessage implements [actor.Process]. It does nothing.
func (*Table) SendUserMessage(*actor.PID, any) {}

// Stop implements [actor.Process]. It does nothing.
func (*Table) Stop(*actor.PID) {}
