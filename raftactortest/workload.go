package raftactortest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/persystem"
)

const (
	workTimeout = 10 * time.Second
	// workPauseMax limits the random pause before each call. Requests take under a millisecond of
	// fake time, so calls without a pause would take most of the real time.
	workPauseMax = 200 * time.Millisecond
)

// A workload calls Scenario.Work in each running process.
type workload[A any] struct {
	t    placedT
	work func(context.Context, A, *rand.Rand) error
	// finishing is done once no further call may begin.
	finishing context.Context
	cancel    context.CancelFunc
	workers   sync.WaitGroup
	// isResting is true while no new call may begin.
	isResting atomic.Bool

	mu sync.Mutex
	// Guarded by mu.
	hasSucceeded bool
	lastErr      error
}

func newWorkload[A any](
	t placedT, f *Fleet[A], work func(context.Context, A, *rand.Rand) error, seed uint64,
) *workload[A] {
	w := &workload[A]{t: t, work: work}
	w.finishing, w.cancel = context.WithCancel(context.Background())
	for _, p := range f.processes {
		w.workers.Go(func() { w.serve(p, rand.New(rand.NewPCG(seed, uint64(p.number)))) })
	}
	return w
}

// serve makes the calls in one process, across its restarts.
func (w *workload[A]) serve(p *Process[A], random *rand.Rand) {
	for !awaitClosed(w.finishing.Done(), 1+durationBelow(random, workPauseMax)) {
		in := p.current()
		if in != nil && in.hasStarted() && in.err == nil && !w.isResting.Load() {
			w.call(p, in, random)
		}
	}
}

func (w *workload[A]) call(p *Process[A], in *instance[A], random *rand.Rand) {
	ctx, cancel := context.WithTimeout(in.ctx, workTimeout)
	defer cancel()
	ctx = persystem.WithCaller(ctx, persystem.Workload)
	in.interceptor.doubted.Store(nil)
	p.fleet.journal.noticeFailure("between the calls of Work")
	defer p.fleet.journal.noticeFailure("at the end of a call of Work in %v", p)
	var err error
	panicked := recovered(func() error {
		err = w.work(ctx, in.app, random)
		return nil
	})
	if panicked != nil {
		w.t.Errorf("raftactortest: Work in %v: %v", p, panicked)
		w.cancel()
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hasSucceeded, w.lastErr = w.hasSucceeded || err == nil, err
}

// rest pauses the workload for a time. Calls in progress continue.
func (w *workload[A]) rest(d time.Duration) {
	w.isResting.Store(true)
	defer w.isResting.Store(false)
	time.Sleep(d)
}

// finish ends the workload, and waits for the calls in progress. It may be called more than once.
func (w *workload[A]) finish() {
	w.cancel()
	done := make(chan struct{})
	go func() {
		w.workers.Wait()
		close(done)
	}()
	if !awaitClosed(done, patience) && !w.t.Failed() {
		w.t.Fatalf("raftactortest: Work has not returned after %v: it must end with its context",
			patience)
	}
}

// failure returns an error if no call has succeeded, because the check then proves nothing.
func (w *workload[A]) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.hasSucceeded:
		return nil
	case w.lastErr == nil:
		return errors.New("no call of Work has returned")
	}
	return fmt.Errorf("no call of Work has succeeded; the last error: %w", w.lastErr)
}

func durationBelow(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(limit)))
}
