package producttest

import (
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheRootMiddlewareSeesTheRepliesToClients(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		var replies atomic.Int64
		p.System.Root.WithSenderMiddleware(func(next actor.SenderFunc) actor.SenderFunc {
			return func(ctx actor.SenderContext, to *actor.PID, e *actor.MessageEnvelope) {
				if _, ok := e.Message.(*raft.Proposed); ok {
					replies.Add(1)
				}
				next(ctx, to, e)
			}
		})
		openSum(t, p)
		if add(t, connectSum(t, w, p), 1); replies.Load() != 1 {
			t.Errorf("the middleware has seen %d replies, want 1", replies.Load())
		}
	})
}
