package producttest

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// BenchmarkSubscriberBesideWriters has 2,000 goroutines propose commands of 500 bytes to a member
// in memory. It reports how many commands an actor that only counts has been behind at most.
func BenchmarkSubscriberBesideWriters(b *testing.B) {
	system := newSystem(b)
	v, err := raftactor.Open(system, "texts", raftactor.Options{}, countTexts)
	if err != nil {
		b.Fatal(err)
	}
	defer v.Close(b.Context())
	var asked, written atomic.Int64
	behind, done := 0, make(chan error, 2)
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.Subscribe(ctx)
			done <- nil
		case *raftactor.Applied[string, int]:
			behind = max(behind, int(written.Load())-m.Result)
			if m.Result == b.N {
				done <- nil
			}
		case *raftactor.SubscriptionEnded:
			done <- m.Err
		}
	}))
	defer system.Root.Stop(pid)
	<-done
	b.ReportAllocs()
	b.ResetTimer()
	var writers sync.WaitGroup
	command := strings.Repeat("x", 500)
	for range 2000 {
		writers.Go(func() {
			for asked.Add(1) <= int64(b.N) {
				if _, err := v.Propose(b.Context(), command); err != nil {
					b.Error(err)
					return
				}
				written.Add(1)
			}
		})
	}
	writers.Wait()
	if b.Failed() {
		return
	}
	if err := <-done; err != nil {
		b.Error(err)
	}
	b.ReportMetric(float64(behind), "behind")
}

// BenchmarkSubscribeOfAClient measures a client from Subscribe to the message of its next command.
// ns/write is the time of that command alone. The member is in the same process, so the allocations
// are those of both.
func BenchmarkSubscribeOfAClient(b *testing.B) {
	for _, megabytes := range []int{1, 100} {
		b.Run(fmt.Sprintf("state=%dMB", megabytes), func(b *testing.B) {
			benchmarkSubscribeOfAClient(b, megabytes)
		})
	}
}

func benchmarkSubscribeOfAClient(b *testing.B, megabytes int) {
	check := func(_ any, err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	o := reachable(b)
	member, err := raftactor.Open(newSystem(b), "ballast", o, addBallast)
	check(member, err)
	defer member.Close(b.Context())
	p := newProbe(newSystem(b))
	v, err := raftactor.Connect(p.system, "ballast", o.Address, raftactor.Options{Insecure: true},
		addBallast)
	check(v, err)
	defer v.Close(b.Context())
	check(v.Propose(b.Context(), 1000*megabytes))
	b.ReportAllocs()
	var writing time.Duration
	for b.Loop() {
		p.do(func(ctx actor.Context) { v.Subscribe(ctx) })
		start := time.Now()
		check(v.Propose(b.Context(), 0))
		writing += time.Since(start)
		if end, ok := (<-p.got).(*raftactor.SubscriptionEnded); ok {
			b.Fatal(end.Err)
		}
	}
	b.ReportMetric(float64(writing)/float64(b.N), "ns/write")
}
