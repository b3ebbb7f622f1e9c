package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/retry"
)

// stopTimeout limits how long an actor that does not stop can delay its successor.
const stopTimeout = time.Second

// WhileLeading keeps an actor alive whenever the member leads, until stop is called or the member
// ends.
func (m *Member) WhileLeading(props func(*Fence) *actor.Props) (stop func()) {
	wanted, cancel := context.WithCancel(m.Running())
	// end cancels the context of the latest leadership. stop calls it, so that the actor's fence has
	// ended when stop returns.
	var end atomic.Pointer[context.CancelFunc]
	go func() {
		for {
			leading, term, err := m.AwaitLeadership(wanted)
			if err != nil {
				return
			}
			leading, endLeading := context.WithCancel(leading)
			if end.Store(&endLeading); wanted.Err() != nil {
				endLeading()
			}
			m.keepAlive(m.newFence(leading, term), props)
		}
	}()
	return func() {
		cancel()
		if endLeading := end.Load(); endLeading != nil {
			(*endLeading)()
		}
	}
}

// keepAlive spawns the actor, and respawns it whenever it stops, until the leadership ends.
func (m *Member) keepAlive(f *Fence, props func(*Fence) *actor.Props) {
	logger := m.Logger()
	for ends := 0; f.leading.Err() == nil; ends++ {
		p, start := &parent{fence: f, props: props, logger: logger}, time.Now()
		p.run(m.system)
		if time.Since(start) > group.PauseMax {
			ends = 0
		}
		_ = retry.Sleep(f.leading, retry.Backoff(group.PauseMin, group.PauseMax, ends))
	}
}

// A parent is the actor that supervises the application's actor, and stops when that child stops.
type parent struct {
	fence   *Fence
	props   func(*Fence) *actor.Props
	logger  *slog.Logger
	stopped chan struct{}
}

// run returns when the child has ended. It stops the child when the leadership ends.
func (p *parent) run(system *actor.ActorSystem) {
	p.stopped = make(chan struct{})
	strategy := actor.NewOneForOneStrategy(10, 10*time.Second, p.decide) // default limits
	props := actor.PropsFromFunc(p.receive, actor.WithSupervisor(strategy))
	pid := system.Root.SpawnPrefix(props, "raft-leading")
	select {
	case <-p.stopped:
		return
	case <-p.fence.leading.Done():
	}
	system.Root.Stop(pid)
	select {
	case <-p.stopped:
	case <-time.After(stopTimeout):
		p.logger.Warn("the actor of an ended leadership has not stopped: it blocks, or has "+
			"panicked in Stopping", "token", uint64(p.fence.term))
	}
}

// decide is the supervisor's decision: it restarts the child only during the leadership. Otherwise
// a panic in Stopping would revive the child.
func (p *parent) decide(any) actor.Directive {
	if p.fence.leading.Err() != nil {
		return actor.StopDirective
	}
	return actor.RestartDirective
}

func (p *parent) receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		if err := p.spawn(ctx); err != nil {
			p.logger.Error("spawning the actor of the leader failed", "error", err)
			ctx.Stop(ctx.Self())
		}
	case *actor.Terminated:
		ctx.Stop(ctx.Self())
	case *actor.Stopped:
		close(p.stopped)
	}
}

func (p *parent) spawn(ctx actor.Context) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic: %v\n%s", reason, debug.Stack())
		}
	}()
	props := p.props(p.fence)
	if props == nil {
		return errors.New("the function of WhileLeading has returned nil")
	}
	ctx.Spawn(props)
	return nil
}
