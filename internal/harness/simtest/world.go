// Package simtest runs the whole product in fake time, on a network in memory.
//
//	simtest.Run(t, func(t *testing.T, w *simtest.World) {
//		p := w.Processes(3)
//		v, err := raftactor.Open(p[0].System, "bank", p[0].Options, apply)
//		...
//		p[2].Silence()
//		time.Sleep(time.Minute) // takes no real time
//	})
//
// Time advances when all goroutines of the test wait, so timeouts are exact, and a busy machine
// changes nothing. The order of goroutines is not replayed. The stores are real files, on disks
// that can be slow or full. Their syncs take no real time.
//
// A goroutine that waits for a sync.Mutex does not count as waiting. So code that waits for time or
// for a peer while it holds one hangs here: use a locks.Mutex. A loop that polls needs a pause.
package simtest

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
)

// A World has the processes and the network of one test. It is safe for concurrent use.
type World struct {
	t       *testing.T
	network *network
	logs    logs
	report  Report
	// idle is nil unless the world can skip time.
	idle  *idle.Gate
	ticks atomic.Int64
	// watchdog ends the test at the deadline. Both belong to the test's goroutine.
	watchdog *time.Timer
	deadline time.Time

	mu sync.Mutex
	// Guarded by mu.
	hostCount int
	systems   []*actor.ActorSystem
	disks     []*Disk
	bursts    *persystem.BurstProbe // or nil
}

// durationMax ends a test that waits for ever. The ticks of its members would keep time going.
const durationMax = 3 * time.Hour

// Run runs a test in a bubble of testing/synctest. At the end, it shuts the actor systems down. The
// test closes its members, also in t.Cleanup: a goroutine that is left over fails it. After a
// failure, Run shows the latest log records of all processes.
func Run(t *testing.T, test func(*testing.T, *World)) {
	t.Helper()
	collectLessOften()
	simulate(t, nil, func(records []string) string {
		return "the latest log records:\n" + strings.Join(records, "")
	}, test)
}

// A Report describes a test that has failed, given the latest log records.
type Report func(records []string) string

// RunForUser is [Run] for package raftactortest. It leaves the garbage collector alone, and its
// world can [World.Skip] time.
func RunForUser(t *testing.T, report Report, test func(*testing.T, *World)) {
	t.Helper()
	simulate(t, new(idle.Gate), report, test)
}

func simulate(t *testing.T, gate *idle.Gate, report Report, test func(*testing.T, *World)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Helper()
		w := &World{t: t, network: newNetwork(gate), logs: logs{t: t}, report: report, idle: gate}
		w.newDisk(filepath.Dir(t.TempDir())) // for all directories that the test makes
		w.deadline = time.Now().Add(durationMax)
		w.watchdog = time.AfterFunc(durationMax, func() {
			panic(fmt.Sprintf("%s has taken %v of fake time: it waits for ever, or sleeps where "+
				"it should skip the time, as Fleet.Advance does; %s", t.Name(), durationMax,
				report(w.logs.latest())))
		})
		worlds.Store(t, w)
		t.Cleanup(func() {
			worlds.Delete(t)
			w.close()
			w.watchdog.Stop()
		})
		test(t, w)
	})
}

// collectLessOften lets garbage wait, because the tests allocate much memory and keep little.
var collectLessOften = sync.OnceFunc(func() { debug.SetGCPercent(400) })

var worlds sync.Map // testing.TB to *World

// Of returns the world for the t that Run has passed to a test, and nil for any other. With it, a
// helper serves tests in the simulation and outside.
func Of(t testing.TB) *World {
	found, _ := worlds.Load(t)
	w, _ := found.(*World)
	return w
}

func (w *World) close() {
	if w.t.Failed() {
		fmt.Fprintln(w.t.Output(), strings.TrimSpace(w.report(w.logs.latest())))
	}
	w.network.healAll()
	w.mu.Lock()
	systems, disks := w.systems, w.disks
	w.mu.Unlock()
	for _, d := range disks {
		d.Heal()
		disk.Unmount(d.dir)
	}
	for _, system := range systems {
		if !system.IsStopped() {
			system.Shutdown()
		}
	}
	time.Sleep(2 * time.Minute) // Proto.Actor's log of dead letters ends after a pause
}

// newDisk puts a disk below a directory, until the end of the test.
func (w *World) newDisk(dir string) *Disk {
	d := newDisk(dir)
	disk.Mount(dir, mount{disk: d})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.disks = append(w.disks, d)
	return d
}

// Process returns a new process on a host of its own. Its options have its address, a directory and
// Insecure. A member there also needs Join or Founders.
func (w *World) Process() *Process {
	w.mu.Lock()
	w.hostCount++
	host := fmt.Sprintf("127.1.%d.%d", w.hostCount/250, w.hostCount%250)
	w.mu.Unlock()
	p := &Process{Address: host + ":7001", world: w, host: host}
	p.Options.Address, p.Options.Dir, p.Options.Insecure = p.Address, w.t.TempDir(), true
	p.Disk = w.newDisk(p.Options.Dir)
	p.Restart()
	return p
}

// Founder returns a new process that founds groups alone.
func (w *World) Founder() *Process {
	p := w.Process()
	p.Options.Founders = "1=" + p.Address
	return p
}

// Processes returns new processes that found groups together. Their IDs count from 1.
func (w *World) Processes(count int) []*Process {
	all, founders := make([]*Process, count), make([]string, count)
	for i := range all {
		all[i] = w.Process()
		founders[i] = fmt.Sprintf("%d=%s", i+1, all[i].Address)
	}
	for i, p := range all {
		p.Options.ID, p.Options.Founders = uint64(i+1), strings.Join(founders, ",")
	}
	return all
}

// System returns the actor system of a new process that needs no address, such as a client.
func (w *World) System() *actor.ActorSystem { return w.Process().System }

// Address returns a new address that belongs to no host. Any process can listen on it, as with an
// address that moves between machines.
func (w *World) Address() string { return w.network.floatingAddress().String() }

// newSystem returns an actor system whose records have the name of its host.
func (w *World) newSystem(r *run, options []actor.ConfigOption) *actor.ActorSystem {
	logger := actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(runLog{&w.logs, r.killed}, nil)).With("host", r.host)
	})
	system := actor.NewActorSystem(append([]actor.ConfigOption{logger}, options...)...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.systems = append(w.systems, system)
	persystem.EdgesOf(system).Bursts = w.bursts
	return system
}

// recordsMax limits the log records that a failed test shows.
const recordsMax = 300

// logs has the latest records before the test has failed. Each write is one.
type logs struct {
	t *testing.T

	mu sync.Mutex
	// Guarded by mu. observe may be nil.
	records []string
	observe func(record string)
}

// OnLogRecord has a function called with each record of any process, or with nil ends that.
func (w *World) OnLogRecord(observe func(record string)) {
	w.logs.mu.Lock()
	defer w.logs.mu.Unlock()
	w.logs.observe = observe
}

func (l *logs) Write(record []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.t.Failed() {
		l.records = append(l.records[max(0, len(l.records)-recordsMax+1):], string(record))
	}
	if l.observe != nil {
		l.observe(string(record))
	}
	return len(record), nil
}

func (l *logs) latest() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.records)
}

// A runLog drops the records of a process that was killed, which a real one could not write.
type runLog struct {
	logs   *logs
	killed <-chan struct{}
}

func (l runLog) Write(record []byte) (int, error) {
	if isClosed(l.killed) {
		return len(record), nil
	}
	return l.logs.Write(record)
}
