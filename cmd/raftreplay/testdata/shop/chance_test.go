package shop

import (
	crypto "crypto/rand"
	"fmt"
	"hash/crc32"
	"iter"
	"math/rand/v2"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"weak"
)

// The first use of signals starts goroutines, which must be in no bubble.
func init() { touchSignals() }

func touchSignals() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
}

type item struct{ number int }

// sources each return something that differs between two runs of go test.
var sources = map[string]func(*testing.T) any{
	"math/rand":   func(*testing.T) any { return rand.Int() },
	"crypto/rand": func(*testing.T) any { return crypto.Text() },
	"directory":   func(t *testing.T) any { return t.TempDir() },
	"strings":     orderOfMap(func(k int) string { return fmt.Sprint(k) }),
	"pointers":    orderOfMap(func(k int) *item { return &item{k} }),
	"interfaces":  orderOfMap(func(k int) any { return &item{k} }),
	"arrays":      orderOfMap(func(int) [2]chan int { return [2]chan int{make(chan int)} }),
	"yields":      orderOfGoroutines(runtime.Gosched),
	"timers":      orderOfGoroutines(func() { time.Sleep(time.Second) }),
	"collections": orderOfGoroutines(func() { makeGarbage(); runtime.GC() }),
	"preemption":  orderOfGoroutines(makeGarbage),
	"files":       orderOfGoroutines(func() { _, _ = os.ReadDir("/") }),
	"signals": orderOfGoroutines(func() {
		for range rand.N(8) {
			makeGarbage()
			runtime.Gosched()
		}
		touchSignals()
	}),
	"threads": orderOfGoroutines(func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		time.Sleep(rand.N(time.Second))
	}),
	"coroutines": orderOfGoroutines(func() {
		next, stop := iter.Pull(func(yield func(int) bool) { runtime.Gosched(); yield(1) })
		next()
		stop()
		makeGarbage() // a preemption must not end the turn, although the coroutine has
	}),
	"addresses of channels": orderOfGoroutines(func() {
		for range os.Getpid() % 64 {
			time.After(time.Hour)
		}
		first := time.After(time.Second)
		runtime.GC()
		select { // it starts the timers in the order in which it locks their channels
		case <-first:
		case <-time.After(time.Minute):
		}
	}),
	"select": func(*testing.T) any {
		var cases []int
		closed := make(chan int)
		for close(closed); len(cases) < 32; {
			select {
			case <-closed:
				cases = append(cases, 0)
			case <-closed:
				cases = append(cases, 1)
			}
		}
		return cases
	},
	"pools and weak pointers": func(*testing.T) any {
		var pool sync.Pool
		pool.Put(new(item))
		pointer, rounds := weak.Make(new([8]item)), 0
		for ; rounds < 20 && pointer.Value() != nil; rounds++ {
			makeGarbage()
		}
		return []any{rounds, pool.Get() == nil}
	},
}

// TestChance sleeps for a time that depends on each source, so the fingerprint covers them all.
func TestChance(t *testing.T) {
	for name, source := range sources {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got := fmt.Append(nil, source(t))
				t.Logf("%s", got)
				time.Sleep(time.Duration(crc32.ChecksumIEEE(got)))
			})
		})
	}
}

// TestTheProcessID depends on something that cannot repeat.
func TestTheProcessID(t *testing.T) {
	synctest.Test(t, func(*testing.T) { time.Sleep(time.Duration(os.Getpid())) })
}

func TestCrash(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		go panic("planted")
		synctest.Wait()
	})
}

func TestTheSeed(t *testing.T) {
	t.Log("the faults are those of", os.Getenv("RAFTACTORTEST_SEEDS"))
}

var garbage []byte

// makeGarbage allocates an amount that differs between processes, and so moves collections.
func makeGarbage() {
	for k := range 200 + os.Getpid()%200 {
		garbage = make([]byte, 8<<(k%13))
	}
}

func orderOfMap[K comparable](key func(int) K) func(*testing.T) any {
	return func(*testing.T) any {
		numbers := map[K]int{}
		for k := range 32 {
			makeGarbage()
			numbers[key(k)] = k
		}
		var order []int
		for key := range numbers {
			order = append(order, numbers[key])
		}
		return order
	}
}

func orderOfGoroutines(work func()) func(*testing.T) any {
	return func(*testing.T) any {
		order := make(chan int, 16)
		var all sync.WaitGroup
		for k := range cap(order) {
			all.Go(func() {
				work()
				order <- k
			})
		}
		all.Wait()
		close(order)
		var got []int
		for k := range order {
			got = append(got, k)
		}
		return got
	}
}
