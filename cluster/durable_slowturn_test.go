package raftcluster

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// An office has grains that wait for an outside service for as long as each call says.
type office struct {
	*estate
	caller *node
	calls  sync.WaitGroup

	mu sync.Mutex
	// runs counts the turns of each call, as a witness outside the cluster.
	runs map[string]int
	// longest is the longest call that has needed no service.
	longest time.Duration
}

func simulateOffice(t *testing.T, partitions int, test func(*office)) {
	options := Options{Durable: durableOptions.Durable, Partitions: partitions}
	simulateWith(t, 3, options, func(e *estate) {
		o := &office{estate: e, runs: map[string]int{}}
		kinds := []*cluster.Kind{e.account.kind(), kindWith("clerk", Keep[int], o.serve)}
		e.deploy(release{[]string{"account", "clerk"}, kinds}, e.machines...)
		time.Sleep(spreadTime)
		o.caller = e.client()
		test(o)
	})
}

func (o *office) serve(_ actor.Context, count *int, text string) bool {
	o.mu.Lock()
	o.runs[text]++
	o.mu.Unlock()
	_, work, _ := strings.Cut(text, " ")
	d, _ := time.ParseDuration(work)
	time.Sleep(d)
	*count++
	return true
}

// begin starts a call of a new grain.
func (o *office) begin(work, timeout time.Duration) {
	o.beginAt(fmt.Sprint(rand.Uint64()), work, timeout)
}

// beginAt starts a call. A call without work must succeed.
func (o *office) beginAt(identity string, work, timeout time.Duration) {
	text := wrapperspb.String(fmt.Sprint(rand.Uint64(), " ", work))
	o.calls.Go(func() {
		began := time.Now()
		_, err := o.caller.Request(identity, "clerk", text, cluster.WithTimeout(timeout))
		if work > 0 {
			return
		}
		if err != nil {
			o.Errorf("a quick call has failed: %v", err)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.longest = max(o.longest, time.Since(began))
	})
}

// finish waits for all calls, and returns the number of turns that have run again.
func (o *office) finish() (repeated int) {
	o.calls.Wait()
	time.Sleep(15 * time.Second)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.longest > 3*time.Second {
		o.Errorf("a quick call has waited for %v, want at most 3s", o.longest)
	}
	for _, runs := range o.runs {
		repeated += runs - 1
	}
	return repeated
}

func TestASlowTurnThatBeginsDuringAStopDelaysOtherGrainsOnlyBriefly(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for work, want := range map[time.Duration]int{8 * time.Second: 0, 12 * time.Second: 1} {
		simulateOffice(t, 1, func(o *office) {
			stopCalls := o.repeatUntilStop(100*time.Millisecond, func() { o.begin(0, time.Minute) })
			o.begin(300*time.Millisecond, time.Minute)
			time.Sleep(50 * time.Millisecond)
			time.AfterFunc(150*time.Millisecond, func() { o.begin(work, time.Minute) })
			o.stop(o.leaderOf("ann"))
			stopCalls()
			if got := o.finish(); got > want {
				o.Errorf("%d turns of %v have run again, want %d", got, work, want)
			}
		})
	}
}

// The partition is never idle by itself.
func TestAStopRepeatsNoTurnOfAStreamOfSlowCalls(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, begin := range map[string]func(*office){
		"alone, with a short timeout": func(o *office) { o.begin(6*time.Second, 7*time.Second) },
		"beside quick calls of new grains": func(o *office) {
			o.begin(8*time.Second, time.Minute)
			o.begin(0, callTimeout)
		},
		"beside a quick grain with a long timeout": func(o *office) {
			o.begin(8*time.Second, time.Minute)
			o.beginAt("quick", 0, time.Minute)
		},
		"beside a quick grain, with short timeouts": func(o *office) {
			o.begin(4*time.Second, callTimeout)
			o.beginAt("quick", 0, callTimeout)
		},
		"among the calls of the same grains": func(o *office) {
			work := time.Millisecond
			if rand.N(4) == 0 {
				work = 8 * time.Second
			}
			o.beginAt(fmt.Sprint(rand.N(30)), work, time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateOffice(t, 1, func(o *office) {
				stopCalls := o.repeatUntilStop(300*time.Millisecond, func() { begin(o) })
				time.Sleep(time.Second)
				o.stop(o.leaderOf("ann"))
				stopCalls()
				if got := o.finish(); got > 0 {
					o.Errorf("%d turns have run again, want none", got)
				}
			})
		})
	}
}

func TestRollingDeploymentsWithSomeTurnsOf12SecondsFailNoOtherCall(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for round := range sampletest.Rounds(t, 30) {
		simulateOffice(t, 1<<(round%3), func(o *office) {
			r := rand.New(rand.NewPCG(uint64(round), 0))
			rarity, timeout := 10+r.IntN(150), []time.Duration{callTimeout, time.Minute}[r.IntN(2)]
			stopCalls := o.repeatUntilStop(100*time.Millisecond, func() {
				o.begin(0, callTimeout)
				if r.IntN(rarity) == 0 {
					o.begin(12*time.Second, timeout)
				} else if r.IntN(3) == 0 {
					o.begin(300*time.Millisecond, callTimeout)
				}
			})
			for _, m := range o.machines {
				o.stop(m)
				o.start(m)
				o.awaitReady(m)
				time.Sleep(spreadTime)
			}
			stopCalls()
			o.Logf("round %d: %d turns have run again", round, o.finish())
		})
	}
}
