package apply

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// trials is the applier's part of the trials of snapshots. Package snapshots schedules them, one at
// a time.
type trials struct {
	// lastCommand is applier.lastCommand at the last trial, or zero. A state without any command
	// gets no trial: its log does not grow, and the first command may make it valid.
	lastCommand node.Index
	// isAbandoned is read by the running trial.
	isAbandoned atomic.Bool
}

// abandon ends the running trial at its next write, if there is one. A trial must not delay a stop,
// or compete with a real snapshot or a restore for the processors and the memory.
func (t *trials) abandon() {
	t.lastCommand = 0
	t.isAbandoned.Store(true)
}

// trySnapshot captures a view of the state machine, unless the last trial had the same state. A
// child actor writes the view, and discards the bytes.
func (a *applier) trySnapshot() {
	if a.lastCommand == a.trials.lastCommand || a.isSkipping {
		a.ctx.Send(a.Member, &SnapshotTried{})
		return
	}
	a.trials.lastCommand = a.lastCommand
	start := time.Now()
	view, err := a.captureView()
	tried := SnapshotTried{Index: a.applied, Err: err, Cost: time.Since(start)}
	if err != nil {
		a.ctx.Send(a.Member, &tried)
		return
	}
	a.trials.isAbandoned.Store(false)
	child := &trialActor{
		member: a.Member, view: view, tried: tried, isAbandoned: &a.trials.isAbandoned,
		token: tokenHolder{tokens: tokensFor(a.System, a.machine)},
	}
	a.ctx.Spawn(a.ChildProps(a.Member, func() actor.Actor { return child }))
}

// A trialActor writes a view to itself, reports SnapshotTried, and stops.
type trialActor struct {
	member      *actor.PID
	view        machine.View
	tried       SnapshotTried
	isAbandoned *atomic.Bool
	token       tokenHolder
	// resumed is the time at which the trial last got its token. The wait for a token is no cost.
	resumed time.Time
}

func (t *trialActor) Receive(ctx actor.Context) {
	if _, isStarted := ctx.Message().(*actor.Started); !isStarted {
		return
	}
	t.resume()
	t.tried.Err = CallMachine("WriteTo", func() error {
		defer t.view.Release()
		_, err := t.view.WriteTo(t)
		return err
	})
	t.pause()
	t.tried.IsAbandoned = t.isAbandoned.Load()
	t.view = nil // free the memory: a parent keeps its last child alive
	ctx.Send(t.member, &t.tried)
	ctx.Stop(ctx.Self())
}

// Write discards p. After each workSlice, it lets a different snapshot have the token.
func (t *trialActor) Write(p []byte) (int, error) {
	if t.isAbandoned.Load() {
		return 0, errAbandoned
	}
	if time.Since(t.resumed) >= workSlice {
		t.pause()
		t.resume()
	}
	return len(p), nil
}

func (t *trialActor) resume() {
	t.token.take()
	t.resumed = time.Now()
}

func (t *trialActor) pause() {
	t.tried.Cost += time.Since(t.resumed)
	t.token.release()
}

var errAbandoned = errors.New("raft: the trial of a snapshot was abandoned")
