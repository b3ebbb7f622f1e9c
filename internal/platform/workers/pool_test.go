package workers

import (
	"context"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestBlockedTasksHoldUpNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		var begun atomic.Int64
		release := make(chan struct{})
		defer close(release)
		const tasks = 10 * shiftTasks
		for range tasks {
			p.Schedule(func() { begun.Add(1); <-release })
		}
		synctest.Wait()
		if got := begun.Load(); got != tasks {
			t.Errorf("got %d tasks that have begun, want %d", got, tasks)
		}
	})
}

func TestSpinningTasksHoldUpNoOthers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var p Pool
	var isOver atomic.Bool
	var spinners sync.WaitGroup
	for range 3 {
		spinners.Add(1)
		p.Schedule(func() {
			defer spinners.Done()
			for !isOver.Load() {
			}
		})
	}
	p.Schedule(func() { isOver.Store(true) })
	spinners.Wait()
}

func TestATaskIsCalledAgainAfterGoexitAndHoldsUpNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		var calls [100]atomic.Int64
		for k := range calls {
			p.Schedule(func() {
				if calls[k].Add(1) == 1 {
					runtime.Goexit()
				}
			})
		}
		synctest.Wait()
		for k := range calls {
			if got := calls[k].Load(); got != 2 {
				t.Errorf("task %d: got %d calls, want 2", k, got)
			}
		}
	})
}

func TestTasksAreTakenInTheirOrder(t *testing.T) {
	p := Pool{hasSpare: true} // so that no worker starts
	var got, want []int
	for k := range 300 {
		p.Schedule(func() { got = append(got, k) })
		if want = append(want, k); k%3 != 0 {
			p.take()()
		}
	}
	for p.waiting() > 0 {
		p.take()()
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The bubble fails if a worker outlasts it.
func TestFewIdleWorkersStayUntilTheLastRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pool
		p.Acquire()
		p.Acquire()
		for range 10 * parkedMax {
			p.Schedule(func() { time.Sleep(time.Second) })
		}
		time.Sleep(time.Minute)
		p.Release()
		if got := len(p.parked); got != parkedMax {
			t.Errorf("got %d idle workers, want %d", got, parkedMax)
		}
		p.Schedule(p.Release) // as the last actor does
		synctest.Wait()
		p.Schedule(func() {})
	})
}

func TestAnEndlessBacklogStarvesNoGoroutine(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var p Pool
	p.Acquire()
	defer p.Release()
	// Go looks at its global queue after 61 other goroutines.
	const tasksMax = 10 * 61 * shiftTasks
	var count atomic.Int64
	var isOver atomic.Bool
	var task func()
	task = func() {
		if count.Add(1) < 2*tasksMax && !isOver.Load() {
			p.Schedule(task)
		}
	}
	for range 1000 {
		p.Schedule(task)
	}
	for count.Load() == 0 {
		runtime.Gosched()
	}
	runtime.Gosched()
	isOver.Store(true)
	if got := count.Load(); got > tasksMax {
		t.Errorf("got %d tasks before a goroutine that has yielded, want at most %d", got, tasksMax)
	}
}

func TestAWorkerDoesNotInheritTheLabelsOfTheProfiler(t *testing.T) {
	var p Pool
	stacks := make(chan string)
	pprof.Do(t.Context(), pprof.Labels("tenant", "first"), func(context.Context) {
		p.Schedule(func() {
			var profile strings.Builder
			_ = pprof.Lookup("goroutine").WriteTo(&profile, 1)
			stacks <- profile.String()
		})
	})
	for stack := range strings.SplitSeq(<-stacks, "\n\n") {
		if strings.Contains(stack, "(*Pool).runShift") && strings.Contains(stack, "tenant") {
			t.Errorf("a worker has the label of the goroutine that started it:\n%s", stack)
		}
	}
}
