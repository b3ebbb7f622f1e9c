package keeper

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

type groupKey struct {
	system *actor.ActorSystem
	name   string
}

// members counts the raft actors of each group, so that no one has to search all actors for them.
var members = struct {
	sync.Mutex
	counts map[groupKey]int
}{counts: map[groupKey]int{}}

// Count records that a raft actor has started.
func Count(system *actor.ActorSystem, group string) { add(groupKey{system, group}, 1) }

// Uncount records that a raft actor has stopped.
func Uncount(system *actor.ActorSystem, group string) { add(groupKey{system, group}, -1) }

// HasMember reports whether an actor system has a raft actor of a group.
func HasMember(system *actor.ActorSystem, group string) bool {
	members.Lock()
	defer members.Unlock()
	return members.counts[groupKey{system, group}] > 0
}

// Groups returns the names of the groups with a raft actor in an actor system, in order.
func Groups(system *actor.ActorSystem) (names []string) {
	members.Lock()
	for key := range members.counts {
		if key.system == system {
			names = append(names, key.name)
		}
	}
	members.Unlock()
	slices.Sort(names)
	return names
}

func add(key groupKey, n int) {
	members.Lock()
	defer members.Unlock()
	if members.counts[key] += n; members.counts[key] <= 0 {
		delete(members.counts, key)
	}
}
