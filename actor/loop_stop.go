package raft

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
)

var errRestartUnsafe = errors.New("raft: a member cannot be restarted in place, because it " +
	"could vote twice: spawn it again")

// recoverPanic is deferred, and fails the member after a panic or a runtime.Goexit.
func (r *raftActor) recoverPanic(hasReturned *bool) {
	if *hasReturned {
		return
	}
	err := fmt.Errorf("raft: %w", async.ErrGoexit)
	if p := recover(); p != nil {
		var isError bool
		if err, isError = p.(error); !isError {
			err = fmt.Errorf("%v", p)
		}
		var invariant *node.InvariantError
		if !errors.As(err, &invariant) {
			err = fmt.Errorf("raft: panic: %w\n%s", err, debug.Stack())
		}
	}
	r.fail(err)
	r.requests.AbortTurn()
}

// fail ends the member. The application can spawn it again.
func (r *raftActor) fail(err error) {
	if r.Failure != nil || r.IsStopping {
		return
	}
	r.Failure = err
	r.halt() // before any event or reply
	r.meter.recordFailure()
	r.Logger.ErrorForced("member failed", err)
	r.notices.publishNoLeader()
	r.Events.PostForced(&event.Failed{Group: r.Config.Group, Member: r.Config.ID, Err: err})
	if r.Config.OnFailure != nil {
		r.reported = make(chan struct{})
		go func() {
			defer close(r.reported)
			r.Config.OnFailure(err)
		}()
	}
	if r.OwnLink != nil {
		r.OwnLink.RecordFailure(err)
	}
	r.disconnect()
	r.Context.Stop(r.Context.Self())
}

// stop rejects all pending requests.
func (r *raftActor) stop() {
	r.halt()
	r.disconnect()
	if r.Failure == nil {
		r.notices.publishNoLeader()
		r.Logger.Info("member stopped")
	}
	r.IsStopping = true
}

// halt ends the member's status, and passes the last one to the keeper.
func (r *raftActor) halt() {
	r.IsHalted.Store(true)
	r.endRunning()
	if last := r.health.Stop(); last != nil {
		r.NotifyKeeper(keeper.Halted{
			Failure: r.Failure, Status: last, Group: r.health.Group().LoggedID,
			MeterFailure: r.meter.recordLateFailure, HasPlainForwards: r.requests.HasPlainForwards(),
		})
	}
}

// disconnect disconnects the member from the timer and the transport, and rejects all requests.
func (r *raftActor) disconnect() {
	r.ticks.Stop()
	r.syncs.Close()
	if r.Link != nil {
		r.Link.Leave()
	}
	r.membership.Stop()
	r.requests.Stop()
}

// close runs when all children have stopped, so that no actor uses the storage.
func (r *raftActor) close() {
	r.snapshots.Close()
	if r.Storage != nil {
		if err := r.Storage.Close(); err != nil {
			r.Logger.Error("closing the storage", "error", err)
		}
	}
	r.endState(registry.Spawned)
	r.NotifyKeeper(keeper.Stopped{Self: r.Context.Self()})
	r.feed.Close()
	r.meter.stop()
	r.Events.Close()
	r.Logger.Close()
	if r.Config.OnStopped != nil {
		go func() {
			if r.reported != nil {
				awaitClosed(r.reported, reportTimeout)
			}
			r.Config.OnStopped()
		}()
	}
}

// reportTimeout limits the time for which OnStopped waits for OnFailure, which may wait for it.
const reportTimeout = time.Second

// awaitClosed waits until a channel is closed, or for the timeout.
func awaitClosed(done <-chan struct{}, timeout time.Duration) {
	select {
	case <-done:
	case <-time.After(timeout):
	}
}
