package ticker

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"pgregory.net/rapid"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/workers"
	"example.com/raftactor/timer"
)

func TestAnAlarmWakesOnceAtItsLastSetting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		source := timer.NewManual()
		ticker := New(source, time.Second)
		var alarms [8]*Alarm
		var got, want [8]int
		pending := map[int]int64{}
		for i := range alarms {
			alarms[i] = ticker.NewAlarm(func() { got[i]++ })
		}
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				i := rapid.IntRange(0, len(alarms)-1).Draw(t, "alarm")
				pending[i] = ticker.Ticks() + rapid.Int64Range(0, 5).Draw(t, "after")
				alarms[i].Set(pending[i])
			},
			"tick":    func(*rapid.T) { source.Advance(time.Second) },
			"suspend": func(*rapid.T) { source.Jump(3 * time.Second) },
			"": func(t *rapid.T) {
				for i, at := range pending {
					if at <= int64(source.Now()/time.Second) {
						want[i]++
						delete(pending, i)
					}
				}
				if got != want {
					t.Fatalf("got %v, want %v", got, want)
				}
			},
		})
		for _, a := range alarms {
			a.Close()
			a.Set(0)
		}
		if _, isRunning := source.Next(); isRunning || got != want {
			t.Fatal("the ticker runs without an open alarm")
		}
	})
}

func TestASuspensionIsOneCall(t *testing.T) {
	source := timer.NewManual()
	ticker := New(source, time.Second)
	defer ticker.NewAlarm(func() {}).Close()
	source.Advance(2 * time.Second)
	if source.Jump(10 * time.Second); ticker.Ticks() != 12 || ticker.Calls() != 3 {
		t.Errorf("got %d ticks in %d calls, want 12 in 3", ticker.Ticks(), ticker.Calls())
	}
}

func TestProbesAreLimitedInEachTick(t *testing.T) {
	source := timer.NewManual()
	ticker := New(source, time.Second)
	defer ticker.NewAlarm(func() {}).Close()
	for range 3 {
		allowed := 0
		for range 100 {
			if ticker.AllowProbe() {
				allowed++
			}
		}
		if allowed != probesMax {
			t.Errorf("got %d probes, want %d", allowed, probesMax)
		}
		source.Advance(time.Second)
	}
}

// No member waits for the ticker, which may be waking thousands of others.
func TestAnAlarmIsSetDuringATick(t *testing.T) {
	source := timer.NewManual()
	ticker := New(source, time.Second)
	wakes := 0
	other := ticker.NewAlarm(func() { wakes++ })
	defer other.Close()
	first := ticker.NewAlarm(func() { other.Set(2) })
	defer first.Close()
	first.Set(1)
	for want := range 2 {
		if source.Advance(time.Second); wakes != want {
			t.Errorf("got %d wake-ups at tick %d, want %d", wakes, ticker.Ticks(), want)
		}
	}
}

func TestNoAlarmIsLostWhileTicksPass(t *testing.T) {
	source := timer.NewReal()
	defer source.Stop()
	ticker := New(source, time.Millisecond)
	var members sync.WaitGroup
	for range 200 {
		members.Go(func() {
			woken := make(chan struct{}, 1)
			a := ticker.NewAlarm(func() { woken <- struct{}{} })
			defer a.Close()
			for k := range int64(100) {
				a.Set(ticker.Ticks() + 1e6)
				at := ticker.Ticks() + k%3
				a.Set(at)
				if <-woken; ticker.Ticks() < at {
					t.Errorf("got a wake-up at %d, want %d", ticker.Ticks(), at)
				}
			}
		})
	}
	members.Wait()
}

func TestTheTimeOfASuspensionIsWithheld(t *testing.T) {
	source := timer.NewManual()
	ticker := New(source, time.Second)
	defer ticker.NewAlarm(func() {}).Close()
	source.Advance(5 * time.Second)
	source.Jump(4 * time.Second)
	if got := ticker.Withheld(); got != 3*time.Second {
		t.Errorf("got %v, want 3s", got)
	}
}

func TestTicksAreWithheldWhileTurnsWaitForSharedWorkers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	system, source := actor.NewActorSystem(), timer.NewManual()
	defer system.Shutdown()
	persystem.EdgesOf(system).Timer = source
	ticker, pool := Of(system, nil, time.Second), workers.Of(system)
	defer ticker.NewAlarm(func() {}).Close()

	// Between the workers' shifts, the gauge's goroutine gets the CPU many times.
	const turns = 200_000
	var ticked sync.WaitGroup
	ticked.Add(2)
	tick := func() { source.Advance(time.Second); ticked.Done() }
	pool.Schedule(func() {
		for k := range turns {
			if k == 0 || k == turns/2 {
				pool.Schedule(tick)
			}
			pool.Schedule(func() {})
		}
	})
	ticked.Wait()
	if got := ticker.Calls(); got != 1 {
		t.Errorf("got %d ticks that count, want 1", got)
	}
}
