package raftactortest

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

const (
	// stacksMax limits the goroutines that a failure shows.
	stacksMax = 5
	// standstill is the real time after which fake time that does not advance is reported.
	standstill = 30 * time.Second
)

// simulate runs a test in its own simulated world. advice is appended to the report of a failure.
func simulate(
	t *testing.T, at place, advice string, test func(*testing.T, *simtest.World, *journal),
) {
	t.Helper()
	refuseNesting(t)
	j := &journal{advice: advice}
	var bubble string
	defer func() {
		switch reason := recover(); {
		case reason == nil:
		case strings.Contains(fmt.Sprint(reason), "blocked goroutines remain"):
			placedT{t, at}.Fatalf("raftactortest: goroutines remain after the test: end them "+
				"with the context of their program or in its Close, and close each value of "+
				"Connect\n%s\n%s", stacksIn(bubble), advice)
		default:
			panic(reason)
		}
	}()
	var world atomic.Pointer[simtest.World]
	defer watchClock(t.Name(), &world)()
	simtest.RunForUser(t, j.report, func(t *testing.T, w *simtest.World) {
		world.Store(w)
		j.begin(t)
		bubble = bubbleName.FindString(ownStack())
		test(t, w, j)
	})
}

func refuseNesting(t *testing.T) {
	t.Helper()
	if simtest.Of(t) != nil {
		t.Fatal("raftactortest: this test has a fleet already: use Fleet.Add for more processes")
	}
}

// watchClock prints an explanation if a test's fake time stands still, because the test would
// otherwise hang silently. It does not fail the test, because the cause may be a debugger. Call it
// outside the bubble.
func watchClock(test string, world *atomic.Pointer[simtest.World]) (stop func()) {
	done := make(chan struct{})
	go func() {
		for before := int64(0); !awaitClosed(done, standstill); {
			var ticks int64
			if w := world.Load(); w != nil {
				ticks = w.Ticks()
			}
			if ticks == before {
				fmt.Fprintf(os.Stderr, "raftactortest: %s: fake time has stood still for %v: a "+
					"goroutine waits for a real socket, for a sync.Mutex, or for a channel that "+
					"was made outside of the test, or it never waits\n", test, standstill)
				return
			}
			before = ticks
		}
	}()
	return func() { close(done) }
}

// bubbleName matches the name of a synctest bubble in the first line of a goroutine's stack.
var bubbleName = regexp.MustCompile(`synctest bubble \d+\b`)

// ownStack returns the beginning of the caller's stack.
func ownStack() string {
	start := make([]byte, 200)
	return string(start[:runtime.Stack(start, false)])
}

func allStacks() []string {
	var dump strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2) // a Builder does not fail
	return strings.Split(dump.String(), "\n\n")
}

// stacksIn returns the stacks of the first goroutines in a bubble.
func stacksIn(bubble string) string {
	stacks := slices.DeleteFunc(allStacks(), func(stack string) bool {
		return bubbleName.FindString(stack) != bubble
	})
	return strings.Join(stacks[:min(len(stacks), stacksMax)], "\n\n")
}
