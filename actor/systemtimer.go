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
	// tickers are those of the members and clients, by interval. Guarded by registeringTimer.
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

// tickerOf returns the ticker of a member or a client. It is shared with the others in the system,
// unless a test has set a timer.
func tickerOf(system *actor.ActorSystem, own timer.Source, interval time.Duration) *ticker.Ticker {
	if own != nil {
		return ticker.New(own, interval)
	}
	shared := timerOf(system)
	registeringTimer.Lock()
	defer registeringTimer.Unlock()
	if shared.tickers[interval] == nil {
		shared.tickers[interval] = ticker.NewLagging(shared.Real, interval)
	}
	return shared.tickers[interval]
}
