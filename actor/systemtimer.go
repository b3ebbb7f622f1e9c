package raft

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"

	"example.com/raftactor/timer"
)

// A systemTimer serves all members and clients of an actor system. One for the whole process would
// cross the bubbles of testing/synctest.
type systemTimer struct{ *timer.Real }

var (
	systemTimerID    = extensions.NextExtensionID()
	registeringTimer sync.Mutex
)

// ExtensionID makes the timer an extension of its actor system.
func (systemTimer) ExtensionID() extensions.ExtensionID { return systemTimerID }

func timerOf(system *actor.ActorSystem) timer.Source {
	registeringTimer.Lock()
	defer registeringTimer.Unlock()
	if system.Extensions.Get(systemTimerID) == nil {
		system.Extensions.Register(systemTimer{timer.NewReal()})
	}
	return system.Extensions.Get(systemTimerID).(systemTimer).Real
}
