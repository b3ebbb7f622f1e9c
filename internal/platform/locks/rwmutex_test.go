package locks

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitersGetTheLockInOrderAndReadersTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		var callers sync.WaitGroup
		kinds, start := "rrwrrww", time.Now()
		got := make([]time.Duration, len(kinds))
		for k, kind := range kinds {
			lock, unlock := m.RLock, m.RUnlock
			if kind == 'w' {
				lock, unlock = m.Lock, m.Unlock
			}
			callers.Go(func() {
				lock()
				defer unlock()
				got[k] = time.Since(start) / time.Hour
				time.Sleep(time.Hour)
			})
			synctest.Wait()
		}
		callers.Wait()
		if want := []time.Duration{0, 0, 1, 2, 2, 3, 4}; !slices.Equal(got, want) {
			t.Errorf("got the lock after %d hours, want %d", got, want)
		}
	})
}

func TestTryRLockOvertakesNoWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		if !m.TryRLock() {
			t.Fatal("got no lock from a free mutex")
		}
		go m.Lock()
		if synctest.Wait(); m.TryRLock() {
			t.Fatal("got the lock while a writer waits")
		}
		m.RUnlock()
		if synctest.Wait(); m.TryRLock() {
			t.Fatal("got the lock beside a writer")
		}
		m.Unlock()
		m.Lock() // the failed attempts hold nothing
	})
}

func TestAReaderThatGivesUpHoldsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		m.Lock()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := m.RLockWithin(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v beside a writer, want the error of the context", err)
		}
		m.Unlock()
		m.Lock() // a reader that is left over would be a deadlock
		time.AfterFunc(time.Hour, m.Unlock)
		if err := m.RLockWithin(t.Context()); err != nil {
			t.Errorf("got %v after the writer, want nil", err)
		}
	})
}

// Otherwise each command waits for all watchers that the one before it has woken.
func TestARunningWriterPassesOneThatIsBeingWoken(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		for range 100 { // the scheduler may run the other writer at any moment
			var m RWMutex
			var other sync.WaitGroup
			hasPassed := true
			m.Lock()
			other.Go(func() {
				m.Lock()
				defer m.Unlock()
				hasPassed = false
			})
			synctest.Wait()
			m.Unlock()
			m.Lock()
			isDone := hasPassed
			m.Unlock()
			if other.Wait(); isDone {
				return
			}
		}
		t.Error("the running writer has always waited for the sleeping one")
	})
}

func TestAWriterThatHasWokenInVainIsNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		var holder sync.WaitGroup
		holder.Go(func() {
			for range 1000 {
				m.Lock()
				time.Sleep(time.Second)
				m.Unlock()
			}
		})
		synctest.Wait()
		start := time.Now()
		m.Lock()
		waited := time.Since(start)
		m.Unlock()
		if holder.Wait(); waited > 2*time.Second {
			t.Errorf("got the lock after %v, want 2s at most", waited)
		}
	})
}

// A lost turn is a deadlock, which synctest reports.
func TestAWriterHoldsTheLockAloneAmongManyCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		var callers sync.WaitGroup
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		const each, rounds = 8, 500
		begun, finished := 0, 0
		for range each {
			callers.Go(func() {
				for range rounds {
					m.Lock()
					begun++
					runtime.Gosched()
					finished++
					m.Unlock()
				}
			})
			for _, ctx := range []context.Context{t.Context(), ended} {
				callers.Go(func() {
					for range rounds {
						if m.RLockWithin(ctx) == nil {
							if begun != finished {
								t.Error("a reader sees half a write")
							}
							m.RUnlock()
						}
					}
				})
			}
		}
		if callers.Wait(); finished != each*rounds {
			t.Errorf("got %d writes, want %d", finished, each*rounds)
		}
	})
}

// A lost wake-up is a deadlock, which synctest reports.
func TestAWriterHoldsTheLockAloneInACrowd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m RWMutex
		var callers sync.WaitGroup
		var readers, writers atomic.Int64
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for k := range 9 {
			callers.Go(func() {
				for range 20_000 {
					own, unlock := &readers, m.RUnlock
					switch k % 3 {
					case 0:
						m.Lock()
						own, unlock = &writers, m.Unlock
					case 1:
						m.RLock()
					default:
						if m.RLockWithin(ended) != nil {
							continue
						}
					}
					own.Add(1)
					if r, w := readers.Load(), writers.Load(); w > 1 || w == 1 && r > 0 {
						t.Errorf("%d readers and %d writers hold the lock", r, w)
					}
					own.Add(-1)
					unlock()
				}
			})
		}
		callers.Wait()
	})
}
