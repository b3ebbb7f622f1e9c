package ticker

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/workers"
	"example.com/raftactor/timer"
)

// A systemTimer serves all members and clients of an actor system. A timer for the whole process
// would be shared between the bubbles of testing/synctest, which is not allowed.
type systemTimer struct {
	source timer.Source

	mu sync.Mutex
	// tickers contains the ticker for each interval. Guarded by mu.
	tickers map[time.Duration]*Ticker
}

var systemTimers = persystem.NewSlot(func(system *actor.ActorSystem) *systemTimer {
	source := persystem.EdgesOf(system).Timer
	if source == nil {
		source = timer.NewReal()
	}
	return &systemTimer{source: source, tickers: map[time.Duration]*Ticker{}}
})

// Of returns the ticker for a member or a client. All members and clients of the system share one
// ticker for each interval. If a test passes its own timer, Of returns a new ticker for it.
func Of(system *actor.ActorSystem, own timer.Source, interval time.Duration) *Ticker {
	if own != nil {
		return New(own, interval)
	}
	shared := systemTimers.Of(system)
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if shared.tickers[interval] == nil {
		shared.tickers[interval] = NewLagging(shared.source, interval, workers.Of(system))
	}
	return shared.tickers[interval]
}
