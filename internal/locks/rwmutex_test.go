package locks

import (
	"context"
	"errors"
	"slices"
	"sync"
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
