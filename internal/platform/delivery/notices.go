package delivery

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"

	"example.com/raftactor/internal/platform/persystem"
)

var notices = persystem.NewSlot(func(*actor.ActorSystem) *eventstream.EventStream {
	return eventstream.NewEventStream()
})

// Notices returns an event stream that only this module uses, so that no handler of the application
// delays its events. Its handlers must not block.
func Notices(system *actor.ActorSystem) *eventstream.EventStream { return notices.Of(system) }
