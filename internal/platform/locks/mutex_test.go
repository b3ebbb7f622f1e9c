package locks

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestFakeTimeAdvancesWhileCallersWaitForOneAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, calls := time.Now(), 0
		var mu Mutex
		once := OnceValues(func() (int, error) {
			time.Sleep(time.Hour)
			calls++
			return calls, nil
		})
		var callers sync.WaitGroup
		for range 3 {
			callers.Go(func() {
				if got, _ := once(); got != 1 {
					t.Errorf("got the result of call %d, want that of the first", got)
				}
				mu.Lock()
				defer mu.Unlock()
				time.Sleep(time.Minute)
			})
		}
		if callers.Wait(); time.Since(start) != time.Hour+3*time.Minute {
			t.Errorf("the callers have taken %v, want 1h3m", time.Since(start))
		}
	})
}

func TestAHolderThatLocksAgainDoesNotStarveOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu Mutex
		var holder sync.WaitGroup
		holder.Go(func() {
			for range 1000 {
				mu.Lock()
				time.Sleep(time.Second)
				mu.Unlock()
			}
		})
		synctest.Wait()
		start := time.Now()
		mu.Lock()
		waited := time.Since(start)
		mu.Unlock()
		if holder.Wait(); waited != time.Second {
			t.Errorf("got the lock after %v, want 1s", waited)
		}
	})
}
