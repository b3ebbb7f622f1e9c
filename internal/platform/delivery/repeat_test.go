package delivery

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
)

// A dialingProcess drops messages, as remoting does without a connection, and then encodes them.
type dialingProcess struct {
	actor.Process
	attempts atomic.Int64
}

func (p *dialingProcess) SendUserMessage(_ *actor.PID, message any) {
	if p.attempts.Add(1) >= 3 {
		proto.Marshal(message.(proto.Message))
	}
}

func TestAMessageIsRepeatedUntilItLeaves(t *testing.T) {
	system := actor.NewActorSystem()
	var current atomic.Pointer[dialingProcess]
	system.ProcessRegistry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
		return current.Load(), true
	})
	const connectedAt = 3 * repeatPauseMin // the time of the third marker
	for neededFor, want := range map[time.Duration]int64{
		time.Second: 1, connectedAt + restartPauseMax/2: 3, time.Hour: 4,
	} {
		synctest.Test(t, func(t *testing.T) {
			p, start := &dialingProcess{}, time.Now()
			current.Store(p)
			SendUntilConnected(system, actor.NewPID("far:1", "x"), p, &actor.Touch{},
				func() bool { return time.Since(start) < neededFor })
			if time.Sleep(time.Hour); p.attempts.Load() != want {
				t.Errorf("got %d attempts, want %d", p.attempts.Load(), want)
			}
		})
	}
}
