package ticker

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/timer"
)

// A systemTimer serves all members and clients of an actor system. A timer for the whole process
// would cross the bubbles of testing/synctest.
type systemTimer struct {
	source timer.Source

	mu sync.Mutex
	// tickers are those of the members and clients, by interval. Guarded by mu.
	tickers map[time.Duration]*Ticker
}

var systemTimers = persystem.NewSlot(func(system *actor.ActorSystem) *systemTimer {
	source := persystem.EdgesOf(system).Timer
	if source == nil {
		source = timer.NewReal()
	}
	return &systemTimer{source: source, tickers: map[time.Duration]*Ticker{}}
})

// Of returns the ticker of a member or a client. It is shared with the others in the system,
// unless a test has set a timer.
func Of(system *actor.ActorSystem, own timer.Source, interval time.Duration) *Ticker {
	if own != nil {
		return New(own, interval)
	}
	shared := systemTimers.Of(system)
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if shared.tickers[interval] == nil {
		shared.tickers[interval] = NewLagging(shared.source, interval)
	}
	return shared.tickers[interval]
}
