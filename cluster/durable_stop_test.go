package raftcluster

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// signOff starts the account of ann, which calls bob's when it has stopped and cleaned up.
func (e *estate) signOff(cleanUp time.Duration) (result <-chan error) {
	ann, errs := e.pidOf("ann"), make(chan error, 1)
	e.account.set(func(ctx actor.Context) bool {
		if _, ok := ctx.Message().(*actor.Stopped); ok && ctx.Self().Equal(ann) {
			time.Sleep(cleanUp)
			c := cluster.GetCluster(ctx.ActorSystem())
			_, err := c.Request("bob", "account", wrapperspb.String("add 1"))
			errs <- err
		}
		return true
	})
	return errs
}

func TestADurableGrainCallsAnotherAsItsProcessStops(t *testing.T) {
	t.Parallel()
	for _, cleanUp := range []time.Duration{10 * time.Millisecond, 2 * time.Second} {
		t.Run(cleanUp.String(), func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				result := e.signOff(cleanUp)
				e.stop(e.leaderOf("ann"))
				if err := <-result; err != nil {
					e.Error(err)
				}
				e.expectAccount("bob", 1)
			})
		})
	}
}

func TestTheLastProcessDoesNotWaitForTheCallOfAStoppingGrain(t *testing.T) {
	t.Parallel()
	simulateAlone(t, func(e *estate) {
		result, began := e.signOff(0), time.Now()
		e.stop(e.machines...)
		if err := <-result; !errors.Is(err, errClosed) || time.Since(began) >= callTimeout {
			e.Errorf("got %v after %v, want %v at once", err, time.Since(began), errClosed)
		}
	})
}

// The second of three processes takes the quorum with it, so the calls of its grains get no answer.
func TestUnansweredCallsLeaveAStoppingGrainItsTime(t *testing.T) {
	t.Parallel()
	simulateOnePartition(t, func(e *estate) {
		e.stop(e.besides(e.leaderOf("ann")))
		time.Sleep(spreadTime)
		ann := e.pidOf("ann")
		var hasCleanedUp atomic.Bool
		e.account.set(func(ctx actor.Context) bool {
			if _, ok := ctx.Message().(*actor.Stopped); ok && ctx.Self().Equal(ann) {
				time.Sleep(100 * time.Millisecond)
				c := cluster.GetCluster(ctx.ActorSystem())
				_, _ = c.Request("bob", "account", wrapperspb.String("add 1"))
				time.Sleep(defaultDrainTimeout - time.Second)
				hasCleanedUp.Store(true)
			}
			return true
		})
		if e.stop(e.leaderOf("ann")); !hasCleanedUp.Load() {
			e.Error("the process has stopped before its grain")
		}
	})
}
