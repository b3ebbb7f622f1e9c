package raftcluster

import (
	"errors"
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
	for _, cleanUp := range []time.Duration{10 * time.Millisecond, 5 * time.Second} {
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
