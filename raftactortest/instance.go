package raftactortest

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/member"
)

// questionTimeout limits a request for the status or the health of a member in the same process.
const questionTimeout = time.Second

// An instance is one run of a process, from its start to its end. It is safe for concurrent use.
type instance[A any] struct {
	system      *actor.ActorSystem
	interceptor *interceptor
	// ctx is the program's context.
	ctx    context.Context
	cancel context.CancelFunc

	// started is closed when the program has returned app and err.
	started chan struct{}
	app     A
	err     error
	// isReported is true once the instance's failure has been reported to the test.
	isReported atomic.Bool

	// closed is closed when nothing of the instance runs, and closeErr is final.
	closed   chan struct{}
	closeErr error
}

func newInstance[A any](system *actor.ActorSystem) *instance[A] {
	in := &instance[A]{system: system, started: make(chan struct{}), closed: make(chan struct{})}
	in.ctx, in.cancel = context.WithCancel(context.Background())
	return in
}

// start calls the program, without waiting for it.
func (in *instance[A]) start(program Program[A], o raftactor.Options) {
	// Call members once now. Its first call reads the actor system's address, which would race with
	// the program's Open, because that sets the address without a lock.
	in.members()
	go func() {
		defer close(in.started)
		in.err = errors.New("it has ended its goroutine, as t.Fatal does")
		in.err = recovered(func() (err error) {
			in.app, err = program(in.ctx, in.system, o)
			return err
		})
	}()
}

// recovered calls a function of the user, and returns its error, or its panic as an error.
func recovered(f func() error) (err error) {
	defer func() {
		switch reason := recover(); {
		case reason == nil:
		case strings.HasPrefix(fmt.Sprint(reason), "failed to listen"): // Proto.Actor's remoting
			err = fmt.Errorf("a test has no ports: call raftclustertest.Start in place of "+
				"StartMember, or raftclustertest.StartClient in place of StartClient: %v", reason)
		default:
			err = fmt.Errorf("panic: %v\n%s", reason, debug.Stack())
		}
	}()
	return f()
}

func (in *instance[A]) hasStarted() bool {
	select {
	case <-in.started:
		return true
	default:
		return false
	}
}

// members returns the members that run or have failed.
func (in *instance[A]) members() (all []*member.Member) {
	stop := member.Observe(in.system, func(m *member.Member) { all = append(all, m) })
	stop() // no callback follows, so reading all is safe
	return all
}

// failure returns the error of the program or of a member, or nil.
func (in *instance[A]) failure() error {
	if in.hasStarted() && in.err != nil {
		return fmt.Errorf("the program has failed: %w", in.err)
	}
	for _, m := range in.members() {
		if err := m.Err(); err != nil && !errors.Is(err, raftactor.ErrDeleted) {
			return fmt.Errorf("its member of the group %q has failed: %w", m.Name(), err)
		}
	}
	return in.interceptor.spawnedFailure()
}

// ready returns the reason why the process is not ready, or nil.
func (in *instance[A]) ready() error {
	if !in.hasStarted() {
		return errors.New("the program has not returned: it must not wait for its own end")
	}
	ctx, cancel := context.WithTimeout(context.Background(), questionTimeout)
	defer cancel()
	for _, m := range member.Members(in.system) {
		if err := m.Health(ctx); errors.Is(err, raft.ErrNotReady) {
			return fmt.Errorf("the group %q: %w", m.Name(), err)
		}
	}
	for _, a := range in.interceptor.spawned() {
		if err := raft.Health(ctx, in.system, a.PID); errors.Is(err, raft.ErrNotReady) {
			return fmt.Errorf("the group %q: %w", a.Group, err)
		}
	}
	if service := simtest.ServiceOf(in.system); service != nil {
		return service.Ready(ctx)
	}
	return nil
}

// statuses returns the statuses of the members that answer.
func (in *instance[A]) statuses() (all []*raft.Status) {
	for _, group := range raftactor.Groups(in.system) {
		if s := in.status(group); s != nil {
			all = append(all, s)
		}
	}
	return all
}

// status returns the status of a group's member, or nil.
func (in *instance[A]) status(group string) *raft.Status {
	for _, a := range in.interceptor.running() {
		if a.Group == group {
			return in.interceptor.status(a)
		}
	}
	return nil
}

// close ends everything that runs in the process. After a kill, the members and the grain cluster's
// service end first, so that they start nothing new while the program closes. powerOff cuts the
// process's network and disk.
func (in *instance[A]) close(isKilled bool, powerOff func()) {
	defer close(in.closed)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if isKilled {
		if service := simtest.ServiceOf(in.system); service != nil {
			service.Abort()
		}
		_ = in.closeMembers(ctx) // errors are expected, because the disk is off
	}
	<-in.started
	if in.err == nil {
		in.closeErr = recovered(func() error { return closeApp(ctx, in.app) })
	}
	if service := simtest.ServiceOf(in.system); service != nil {
		in.closeErr = errors.Join(in.closeErr, service.Close())
	}
	in.closeErr = errors.Join(in.closeErr, in.closeMembers(ctx))
	powerOff()
	stopActors(in.system)
	if !in.system.IsStopped() {
		in.system.Shutdown()
	}
}

func (in *instance[A]) closeMembers(ctx context.Context) (err error) {
	for _, m := range in.members() {
		err = errors.Join(err, m.Close(ctx))
	}
	return err
}

// closeApp calls the method Close of a program's result, if that has one.
func closeApp(ctx context.Context, app any) error {
	switch app := app.(type) {
	case interface{ Close(context.Context) error }:
		return app.Close(ctx)
	case interface{ Close() error }:
		return app.Close()
	case interface{ Close(context.Context) }:
		app.Close(ctx)
	case interface{ Close() }:
		app.Close()
	}
	return nil
}

// stopActors stops all actors, because shutting their system down does not. Their timers would
// otherwise keep firing after the process has ended.
func stopActors(system *actor.ActorSystem) {
	var ids []string
	for _, bucket := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
		bucket.IterCb(func(id string, process any) {
			if _, isActor := process.(*actor.ActorProcess); isActor {
				ids = append(ids, id)
			}
		})
	}
	for _, id := range ids {
		system.Root.Stop(system.NewLocalPID(id))
	}
}
