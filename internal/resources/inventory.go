package resources

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// GroupIDs maps the names of groups to their IDs. An ID is zero if it is unknown.
type GroupIDs map[string]node.GroupID

// An inventory knows the groups in the durable stores of an actor system, even if the program has
// not opened them. A backup of all groups needs it to notice that it lacks one. A store closes with
// its last member, so the inventory also remembers the groups of closed stores.
type inventory struct {
	mu sync.Mutex
	// Guarded by mu. The keys are the directories of the stores.

	open   map[string]*openStore
	closed map[string]*closedStore
}

type openStore struct {
	store  *persist.Store
	repair *Repair
	users  int // guarded by inventory.mu
}

type closedStore struct {
	groups GroupIDs
	lock   fs.FileInfo // identifies the directory
}

// closedStoresMax limits the closed stores that an inventory remembers.
const closedStoresMax = 1 << 16

var inventories = persystem.NewSlot(func(*actor.ActorSystem) *inventory {
	return &inventory{open: map[string]*openStore{}, closed: map[string]*closedStore{}}
})

// StoredGroups returns the groups with data in the durable stores that an actor system has used,
// including the groups that a repair has emptied. It opens no member, and reads no log.
func StoredGroups(system *actor.ActorSystem) GroupIDs {
	all := inventories.Of(system)
	all.mu.Lock()
	open, closed := slices.Collect(maps.Values(all.open)), maps.Clone(all.closed)
	all.mu.Unlock()
	found := GroupIDs{}
	for dir, s := range closed {
		if os.SameFile(s.lock, statLock(dir)) && rescue.HasStore(dir) {
			maps.Copy(found, s.groups)
		}
	}
	for _, s := range open {
		maps.Copy(found, s.groups())
	}
	return found
}

// LeftGroups returns the groups that members of an actor system have left, and that still ran then.
// It reads the tombstones of the names after the given one, until it has found limit groups.
func LeftGroups(system *actor.ActorSystem, after string, limit int) GroupIDs {
	all := sharedTombstones.Of(system)
	all.mu.Lock()
	dirs := slices.Collect(maps.Keys(all.dirs))
	all.mu.Unlock()
	var names []string
	for _, dir := range dirs {
		names = append(names, tombstone.Names(dir)...)
	}
	slices.Sort(names)
	found := GroupIDs{}
	for _, name := range slices.Compact(names) {
		if name <= after || len(found) == limit {
			continue
		}
		if t, hasLeft := Tombstones(system, name).Left(); hasLeft && t.Group != 0 {
			found[name] = t.Group
		}
	}
	return found
}

// add records the durable store of a set. The set calls release when it closes.
func (all *inventory) add(res *Set) (release func(context.Context) error) {
	dir := res.dir()
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.open[dir]
	if s == nil || s.store != res.disk() {
		s = &openStore{store: res.disk(), repair: res.Repair}
		all.open[dir] = s
		delete(all.closed, dir)
	}
	s.users++
	return func(context.Context) error {
		all.mu.Lock()
		defer all.mu.Unlock()
		if s.users--; s.users == 0 && all.open[dir] == s {
			delete(all.open, dir)
			all.remember(dir, &closedStore{s.groups(), res.lock})
		}
		return nil
	}
}

// remember records a closed store. The caller holds mu.
func (all *inventory) remember(dir string, s *closedStore) {
	if len(s.groups) == 0 {
		return
	}
	for other := range all.closed {
		if len(all.closed) < closedStoresMax {
			break
		}
		delete(all.closed, other)
	}
	all.closed[dir] = s
}

func (s *openStore) groups() GroupIDs {
	found := GroupIDs{}
	for _, v := range s.repair.members() {
		found[v.Group] = v.Configuration.Group
	}
	for _, name := range s.store.Members() {
		if m, ok := s.store.Stat(name); ok && rescue.HasEntries(m) {
			found[name.Group] = m.Configuration.Group
		}
	}
	return found
}
