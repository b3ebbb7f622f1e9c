package raftcluster

import (
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/scheduler"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

func liveBytes() int64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// expectNoExpiredCalls makes calls of 40 MiB in total, which all time out.
func (e *estate) expectNoExpiredCalls(kind string) {
	before := liveBytes()
	for range 100 {
		message := wrapperspb.String(strings.Repeat("x", 400<<10))
		_, err := e.running()[0].Request("ann", kind, message, cluster.WithTimeout(100*time.Millisecond))
		if err == nil {
			e.Fatal("a grain that hangs has answered")
		}
	}
	time.Sleep(2 * time.Second)
	if grown := (liveBytes() - before) >> 20; grown > 10 {
		e.Errorf("the process keeps %d MiB, want at most 10", grown)
	}
}

func TestADurableGrainThatHangsKeepsNoExpiredCalls(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		service := make(chan struct{})
		e.deploy(releaseWith(func(*int) { <-service }), e.machines...)
		e.expectNoExpiredCalls("account")
		close(service)
		e.call("ann", "")
	})
}

func TestAnOrdinaryGrainThatHangsInItsStartKeepsNoExpiredCalls(t *testing.T) {
	simulateWith(t, 1, Options{}, func(e *estate) {
		service := make(chan struct{})
		defer close(service)
		kind := counters(func(actor.Context, *int) { <-service })
		e.deploy(release{kinds: []*cluster.Kind{kind}}, e.machines...)
		e.expectNoExpiredCalls("counter")
	})
}

func TestAnIdleGrainWithoutAStateStopsUnlessItWaits(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateAlone(t, func(e *estate) {
		shop := e.newWorkshop(0)
		defer shop.close()
		var mu sync.Mutex
		var stopped []string
		var ticks atomic.Int32
		starts := map[string]func(actor.Context){
			"missing": func(actor.Context) {},
			"deleted": func(actor.Context) {},
			"stored":  func(actor.Context) {},
			"parent": func(ctx actor.Context) {
				ctx.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
			},
			"own timeout":  func(ctx actor.Context) { ctx.SetReceiveTimeout(time.Hour) },
			"subscriber":   func(ctx actor.Context) { shop.tallyOf(ctx).Subscribe(ctx) },
			"unsubscribed": func(ctx actor.Context) { shop.tallyOf(ctx).Subscribe(ctx)() },
			"timer": func(ctx actor.Context) {
				scheduler.NewTimerScheduler(ctx.ActorSystem().Root).
					SendOnce(5*time.Minute-time.Second, ctx.Self(), workTick{})
			},
		}
		e.account.set(func(ctx actor.Context) bool {
			switch identity := cluster.GetClusterIdentity(ctx).Identity; ctx.Message().(type) {
			case *actor.Started:
				starts[identity](ctx)
			case workTick:
				ticks.Add(1)
			case *actor.Stopped:
				mu.Lock()
				defer mu.Unlock()
				stopped = append(stopped, identity)
			}
			return true
		})
		for identity := range starts {
			e.call(identity, "")
		}
		e.call("stored", "add 1")
		e.call("deleted", "add 1")
		e.call("deleted", "add -1")
		time.Sleep(7 * time.Minute)
		mu.Lock()
		got := slices.Sorted(slices.Values(stopped))
		mu.Unlock()
		if want := []string{"deleted", "missing", "unsubscribed"}; !slices.Equal(got, want) {
			e.Errorf("got the stops of %q, want %q", got, want)
		}
		if got := ticks.Load(); got != 1 {
			e.Errorf("got %d ticks of the timer, want 1", got)
		}
		e.expectAccount("missing", 0)
	})
}
