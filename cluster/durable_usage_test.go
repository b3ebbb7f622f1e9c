package raftcluster

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	sdk "go.opentelemetry.io/otel/sdk/metric"

	"example.com/raftactor/cluster/internal/durable/memlimit"
	"example.com/raftactor/internal/harness/simtest"
)

// limitMemory restarts a machine with a limit on memory.
func (e *estate) limitMemory(m *machine, bytes int64) {
	e.stop(m)
	m.memoryLimit = bytes
	e.start(m)
	e.awaitHealth()
}

func TestGrainsStopGrowingBeforeAnyCopyRunsOutOfMemory(t *testing.T) {
	const room, state = 4 << 20, 100 << 10
	for name, growth := range map[string]string{
		"states":    fmt.Sprint("grow ", state),
		"reminders": "after 1h r " + strings.Repeat("x", state),
	} {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				small := e.besides(e.leaderOf("ann"))
				e.limitMemory(small, 4*room)
				client, count, wasWarned := e.client(), 0, false
				client.awaitHealth(e.T)
				grow := func() error {
					soon := cluster.WithTimeout(time.Second)
					_, err := client.call(fmt.Sprint(count), growth, soon)
					return err
				}
				err := grow()
				for ; err == nil && count < 100; err = grow() {
					count++
					wasWarned = wasWarned || client.hasProblem("used 60 % of its 4 MiB of space")
					time.Sleep(time.Second)
				}
				if !errors.Is(err, ErrDiscarded) ||
					!strings.Contains(err.Error(), "so they cannot grow") ||
					!wasWarned || count > room/state+2 || count < room/state/2 {
					e.Fatalf("got %v after %d grains; warned: %t", err, count, wasWarned)
				}
				client.awaitProblem(e.T, "so they cannot grow")
				if s := small.node.provider.Status(e.Context()); s.StoredBytesMax != room ||
					s.StoredBytes < room {
					e.Errorf("got %d of %d bytes", s.StoredBytes, s.StoredBytesMax)
				}
				for k := range count - 1 {
					e.call(fmt.Sprint(k), "")
					e.call(fmt.Sprint(k), "delete")
				}
				e.awaitHealth()
				if err := grow(); err != nil {
					e.Error(err)
				}
			})
		})
	}
}

func TestASoftLimitOnMemoryOnlyWarns(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		small := e.besides(e.leaderOf("ann"))
		small.softMemoryLimit = 4 << 20
		e.limitMemory(small, 0)
		for k := range 20 {
			e.call(fmt.Sprint(k), "grow 100000")
			time.Sleep(time.Second)
		}
		e.client().awaitProblem(e.T, "used 60 % of its 1 MiB of space")
	})
}

// fillRoom gives the machines 1 MiB of space, and fills it.
func (e *estate) fillRoom(machines ...*machine) {
	for k := range 11 {
		e.call(fmt.Sprint(k), "grow 100000; stop")
	}
	for _, m := range machines {
		e.stop(m)
		m.memoryLimit = 4 << 20
		e.start(m)
		m.node.awaitProblem(e.T, "so they cannot grow")
	}
}

func TestAShortageIsANoteInRaftctlAndOneRecordAMinute(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		log := e.recordWarnings()
		e.fillRoom(e.machines...)
		log.take()
		for range 90 {
			if _, err := e.running()[0].call("new", "add 1"); !errors.Is(err, ErrDiscarded) {
				e.Fatalf("got %v, want %v", err, ErrDiscarded)
			}
			time.Sleep(time.Second)
		}
		records := strings.Join(log.take(), "\n")
		if strings.Count(records, "discarded") != 2 || strings.Contains(records, "level=ERROR") {
			e.Errorf("got the records %s, want two warnings about the turns", records)
		}
		out, err := runCtl(e.world.System, "status", "--all", "--wait", "--insecure",
			"--at", addressesOf(e.machines))
		const want = "note: the durable grains in this process have filled"
		if err != nil || !strings.Contains(out, want) {
			e.Errorf("got %v and %s, want success with a note", err, out)
		}
	})
}

func TestAGrainWhoseStartAddsDataCanBeDeletedWithoutRoom(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.fillRoom(e.machines...)
		e.onStart(func(ctx actor.Context) { Remind(ctx, "r", time.Hour, ring) })
		e.call("0", "delete")
	})
}

func TestAProcessWithoutRoomTakesNoFurtherCopy(t *testing.T) {
	simulateWith(t, 3, durableOptions, func(e *estate) {
		for k := range 40 {
			e.call(fmt.Sprint(k), "grow 100000; stop")
		}
		small := e.add(e.machines...)
		e.crash(small)
		small.memoryLimit = 1 << 20
		e.start(small)
		small.node.awaitProblem(e.T, "taking a replica: the durable grains in the process")
	})
}

// The heap of the test is far above half of this limit.
func TestIdleGrainsStopWhenTheyFillTheHeap(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.limitMemory(e.machines[0], 1<<20)
		runtime.GC()
		for k := range 100 {
			e.call(fmt.Sprint(k), "add 1")
		}
		for range 10 {
			e.call("busy", "")
			time.Sleep(300 * time.Millisecond)
		}
		if got := e.running()[0].provider.Status(e.Context()).Grains; got != 1 {
			e.Errorf("got %d active grains, want the busy one", got)
		}
		e.expectAccount("7", 1)
	})
}

func TestWaitingMessagesAreReportedAndLimited(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.limitMemory(e.machines[0], 4*20<<20)
		n, sent := e.running()[0], 0
		e.call("ann", "tell slow sleep 90s")
		for ; sent < 100; sent++ {
			_, err := n.call("ann", "tell slow add 1, "+strings.Repeat("x", 400<<10))
			if err != nil {
				break
			}
		}
		n.awaitProblem(e.T,
			`16 MiB of messages wait in partition 0, the oldest for a grain of kind "account"`)
		if p := e.partitions()[0]; sent != 52 || p.Waiting != 53 {
			e.Errorf("got %d messages, of which %d wait", sent, p.Waiting)
		}
		time.Sleep(time.Minute)
		e.awaitAccount("slow", sent)
		e.awaitHealth()

		e.call("ann", strings.Repeat("tell slow sleep 5s;", 20))
		time.Sleep(time.Minute)
		n.awaitProblem(e.T, "have waited for more than a minute")
		e.awaitHealth()
	})
}

func TestTheStatusAndTheMetricsCountTurnsGrainsAndMessages(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o, system, reader := founders(t, 1, 0)[0], w.System(), sdk.NewManualReader()
		o.Durable, o.Partitions = onePartition.Durable, 1
		system.Config.MetricsProvider = sdk.NewMeterProvider(sdk.WithReader(reader))
		n := configureIn(t, system, o, cluster.WithKinds(new(accountCode).kind()))
		n.provider.durable.MemoryLimits = func() memlimit.Limits {
			return memlimit.Limits{Soft: 4 << 30}
		}
		n.startSimulated(t, true)
		_, _ = n.call("ann", "add 1; after 1h later add 1; after 1s due add 1; tell ann sleep 9s")
		_, _ = n.call("bob", "grow 1000")
		_, _ = n.call("cy", "panic")
		time.Sleep(5 * time.Second)

		p := n.provider.Status(t.Context()).Partitions[0]
		if p.Grains != 2 || p.Bytes < 2000 || p.Bytes > 4000 || p.Turns != 3 ||
			p.DiscardedTurns != 1 ||
			p.Waiting != 2 || p.WaitingAge.Round(time.Second) != 5*time.Second {
			t.Errorf("got %+v", p)
		}
		want := map[string]int64{
			"turns account": 3, "turns.discarded account": 1, "grains": 2, "size": p.Bytes,
			"copies": 1,
			"stored": p.Bytes, "stored.limit": 1 << 30, "waiting": 2, "waiting.age": 5,
		}
		got := collect(t, reader)
		for name, want := range want {
			name = "raftactor.cluster.durable." + name
			if got[name] != want {
				t.Errorf("%s: got %d, want %d", name, got[name], want)
			}
			name, _, _ = strings.Cut(name, " ")
			if !strings.Contains(read(t, "../docs/grains/operating.md"), name+"`") {
				t.Errorf("the guide lacks %s", name)
			}
		}
		expectMetricsOfAlerts(t, got)
		time.Sleep(5 * time.Second)
	})
}

// expectMetricsOfAlerts checks that the alert rules name only metrics that exist.
func expectMetricsOfAlerts(t *testing.T, metrics map[string]int64) {
	exists := map[string]bool{}
	for name := range metrics {
		name, _, _ = strings.Cut(name, " ")
		exists[strings.ReplaceAll(name, ".", "_")] = true
	}
	names := regexp.MustCompile(`(raftactor_\w+?)(_bytes|_seconds|_total)?\b`)
	for _, found := range names.FindAllStringSubmatch(read(t, "example/durable/alerts.yaml"), -1) {
		if !exists[found[1]] {
			t.Errorf("an alert rule names %s, which does not exist", found[0])
		}
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
