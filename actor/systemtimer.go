package raft

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"

	"example.com/raftactor/actor/internal/ticker"
	"example.com/raftactor/timer"
)

// A systemTimer serves all members and clients of an actor system. One for the whole process would
// cross the bubbles of testing/synctest.
type systemTimer struct {
	*timer.Real
	// tickers are those of the members, by interval. Guarded by registeringTimer.
	tickers map[time.Duration]*ticker.Ticker
}

var (
	systemTimerID    = extensions.NextExtensionID()
	registeringTimer sync.Mutex
)

// ExtensionID makes the timer an extension of its actor system.
func (systemTimer) ExtensionID() extensions.ExtensionID { return systemTimerID }

func timerOf(system *actor.ActorSystem) systemTimer {
	registeringTimer.Lock()
	defer registeringTimer.Unlock()
	if system.Extensions.Get(systemTimerID) == nil {
		system.Extensions.Register(systemTimer{timer.NewReal(), map[time.Duration]*ticker.Ticker{}})
	}
	return system.Extensions.Get(systemTimerID).(systemTimer)
}

// ticker returns the ticker of a member. It is shared with the others in the system, unless a test
// has set the timer.
func (c *Config) ticker(system *actor.ActorSystem) *ticker.Ticker {
	if c.timer != nil {
		return ticker.New(c.timer, c.TickInterval)
	}
	shared := timerOf(system)
	registeringTimer.Lock()
	defer registeringTimer.Unlock()
	if shared.tickers[c.TickInterval] == nil {
		shared.tickers[c.TickInterval] = ticker.New(shared.Real, c.TickInterval)
	}
	return shared.tickers[c.TickInterval]
}
