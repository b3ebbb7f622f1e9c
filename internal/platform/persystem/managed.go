package persystem

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// managed contains the names of the groups for which SetManaged was called.
var managed = NewSlot[sync.Map](nil)

// SetManaged records that the library itself adds and removes a system's member of a group. A
// removal then needs no operator, and the system's clients follow any new group of that name.
func SetManaged(system *actor.ActorSystem, group string) { managed.Of(system).Store(group, true) }

// IsManaged reports whether [SetManaged] was called for a group.
func IsManaged(system *actor.ActorSystem, group string) bool {
	_, isManaged := managed.Of(system).Load(group)
	return isManaged
}
