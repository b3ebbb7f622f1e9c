package persystem

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// stamps has the text with which the codec ends the commands of a group, by the group's name.
var stamps = NewSlot[sync.Map](nil)

// SetStamp records the white space that may follow the JSON of a group's commands, until remove.
func SetStamp(system *actor.ActorSystem, group, stamp string) (remove func()) {
	all := stamps.Of(system)
	all.Store(group, &stamp)
	return func() { all.CompareAndDelete(group, &stamp) }
}

// StampOf returns the text of [SetStamp], or "".
func StampOf(system *actor.ActorSystem, group string) string {
	if all := stamps.Find(system); all != nil {
		if stamp, ok := all.Load(group); ok {
			return *stamp.(*string)
		}
	}
	return ""
}
