package resources

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/resources/tombstone"
)

// tombstones locates the tombstones (the records of deleted members) in the stores of an actor
// system. It lives as long as the system.
type tombstones struct {
	mu sync.Mutex
	// Guarded by mu.

	// dirs are the directories of the system's stores that have tombstones.
	dirs map[string]struct{}
	// inMemory contains the tombstones of the stores without a directory, by group name.
	inMemory map[string]tombstone.List
}

// inMemoryMax limits the names whose tombstones are in memory.
const inMemoryMax = 1 << 16

var sharedTombstones = persystem.NewSlot(func(*actor.ActorSystem) *tombstones {
	return &tombstones{dirs: map[string]struct{}{}, inMemory: map[string]tombstone.List{}}
})

// addDir records the directory of a store, if it has tombstones.
func (all *tombstones) addDir(dir string) {
	if tombstone.MayExist(dir) {
		all.mu.Lock()
		defer all.mu.Unlock()
		all.dirs[dir] = struct{}{}
	}
}

// Tombstones returns the tombstones of a group name in all stores that an actor system has used.
func Tombstones(system *actor.ActorSystem, name string) tombstone.List {
	all := sharedTombstones.Of(system)
	all.mu.Lock()
	found, dirs := slices.Clone(all.inMemory[name]), slices.Collect(maps.Keys(all.dirs))
	all.mu.Unlock()
	for _, dir := range dirs {
		list, _ := tombstone.Read(dir, name) // a damaged file is reported when a member starts
		found = append(found, list...)
	}
	return found
}

// Tombstones returns the tombstones of a group name in the set's store.
func (res *Set) Tombstones(name string) (tombstone.List, error) {
	if dir := res.dir(); dir != "" {
		return tombstone.Read(dir, name)
	}
	res.tombstones.mu.Lock()
	defer res.tombstones.mu.Unlock()
	return res.tombstones.inMemory[name], nil
}

// adding serializes changes of tombstones. Its key is the directory and the group name in lower
// case. One store may contain several members of a group, even members in different actor systems.
var adding locks.Keyed

func (res *Set) addTombstone(name string, t tombstone.Tombstone) error {
	dir := res.dir()
	if dir == "" {
		res.tombstones.addInMemory(name, t)
		return nil
	}
	unlock := adding.Lock(dir + "/" + strings.ToLower(name))
	defer unlock()
	list, err := tombstone.Read(dir, name)
	if err != nil {
		return err
	}
	if err := res.checkDir(); err != nil {
		return err
	}
	list = list.With(t)
	defer res.tombstones.addDir(dir)
	return res.retryWrite(func() error { return tombstone.Write(dir, name, list) })
}

func (all *tombstones) addInMemory(name string, t tombstone.Tombstone) {
	all.mu.Lock()
	defer all.mu.Unlock()
	list := all.inMemory[name].With(t)
	for other := range all.inMemory {
		if len(all.inMemory) < inMemoryMax {
			break
		}
		delete(all.inMemory, other)
	}
	all.inMemory[name] = list
}
