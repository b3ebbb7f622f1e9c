package async

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"
	"github.com/asynkron/protoactor-go/extensions"
)

type notices struct{ *eventstream.EventStream }

var noticesID = extensions.NextExtensionID()

// ExtensionID makes the stream an extension of its actor system.
func (notices) ExtensionID() extensions.ExtensionID { return noticesID }

// Notices returns an event stream that only this module uses, so that no handler of the application
// delays its events. Its handlers must not block.
func Notices(system *actor.ActorSystem) *eventstream.EventStream {
	registering.Lock()
	defer registering.Unlock()
	if system.Extensions.Get(noticesID) == nil {
		system.Extensions.Register(notices{eventstream.NewEventStream()})
	}
	return system.Extensions.Get(noticesID).(notices).EventStream
}
