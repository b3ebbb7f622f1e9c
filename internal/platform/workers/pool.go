package workers

import (
	"context"
	"runtime/pprof"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
)

// A Pool is the workers of one actor system. Pass it to [actor.WithDispatcher]. The zero value is
// ready for use, and has no goroutine. It is safe for concurrent use.
type Pool struct {
	mu sync.Mutex
	// Guarded by mu.

	// tasks[next:] wait for a worker.
	tasks []func()
	next  int
	// hasSpare is true while a worker has been woken, but has not looked at the tasks yet.
	// Invariant: it is true whenever tasks wait.
	hasSpare bool
	// parked contains a channel for each idle worker, the latest last. A value wakes the worker,
	// and closing the channel ends it.
	parked []chan struct{}
	// users counts the calls of Acquire without a Release.
	users int
}

var _ actor.Dispatcher = (*Pool)(nil)

const (
	// parkedMax limits the idle workers.
	parkedMax = 16
	// shiftTasks is the number of tasks that a worker runs in a row. Ordinary turns then take far
	// less than the 10 ms after which Go preempts a goroutine.
	shiftTasks = 64
	// backlogMin is the number of waiting tasks that is a backlog. One group has fewer actors.
	backlogMin = 8
)

var pools = persystem.NewSlot[Pool](nil)

// Of returns the pool of an actor system.
func Of(system *actor.ActorSystem) *Pool { return pools.Of(system) }

// Acquire makes idle workers wait for further tasks, until Release is called. Without it, a worker
// ends as soon as it is idle.
func (p *Pool) Acquire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users++
}

// Release undoes an Acquire. The last call ends the idle workers. The pool still runs tasks
// afterwards.
func (p *Pool) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.users--; p.users == 0 {
		for _, wake := range p.parked {
			close(wake)
		}
		p.parked = nil
	}
}

// Schedule runs a task on a worker, and does not wait. The task may block. If it calls
// runtime.Goexit, it is called again, so that its actor can still stop.
func (p *Pool) Schedule(task func()) {
	p.mu.Lock()
	p.tasks = append(p.tasks, task)
	p.unlockWithSpare()
}

// Throughput implements [actor.Dispatcher], with Proto.Actor's default.
func (*Pool) Throughput() int { return 300 }

// HasBacklog reports whether many tasks wait for a worker.
func (p *Pool) HasBacklog() bool { return p.waiting() >= backlogMin }

// Await returns when the tasks that wait now have got their workers.
func (p *Pool) Await() {
	if p.waiting() == 0 {
		return
	}
	reached := make(chan struct{})
	p.Schedule(func() { close(reached) })
	<-reached
}

func (p *Pool) waiting() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.tasks) - p.next
}

// unlockWithSpare unlocks mu. If tasks wait, it makes sure that a worker is on its way to them.
func (p *Pool) unlockWithSpare() {
	if p.hasSpare || p.next == len(p.tasks) {
		p.mu.Unlock()
		return
	}
	p.hasSpare = true
	last := len(p.parked) - 1
	if last < 0 {
		p.mu.Unlock()
		go p.work()
		return
	}
	wake := p.parked[last]
	p.parked = p.parked[:last]
	p.mu.Unlock()
	wake <- struct{}{}
}

// work is the goroutine of a worker.
func (p *Pool) work() {
	// A goroutine inherits the profiler's labels, but this one works for all groups.
	pprof.SetGoroutineLabels(context.Background())
	wake := make(chan struct{}, 1)
	for isNeeded := true; isNeeded; _, isNeeded = <-wake {
		p.mu.Lock()
		p.runShift()
		if p.users == 0 || len(p.parked) == parkedMax {
			p.mu.Unlock()
			return
		}
		p.parked = append(p.parked, wake)
		p.mu.Unlock()
	}
}

// runShift turns the spare into a worker, and runs up to shiftTasks tasks. The caller holds mu,
// which runShift unlocks during each task.
func (p *Pool) runShift() {
	p.hasSpare = false
	for range shiftTasks {
		if p.next == len(p.tasks) {
			return
		}
		task := p.take()
		p.unlockWithSpare()
		async.Resuming(task)
		p.mu.Lock()
	}
	// Go runs the goroutine that was woken last before all others, and in the same time slice. That
	// must not be the spare, or the shifts would count as one.
	go func() {}()
}

// take removes the oldest task. The caller holds mu.
func (p *Pool) take() func() {
	task := p.tasks[p.next]
	p.tasks[p.next] = nil
	p.next++
	if rest := p.tasks[p.next:]; len(rest) <= p.next { // moves no more tasks than were taken
		p.tasks, p.next = p.tasks[:copy(p.tasks, rest)], 0
		clear(rest)
	}
	return task
}
