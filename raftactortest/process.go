package raftactortest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/fatetest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
)

// startWait limits how long Start waits for a program to return. A program that needs a quorum
// returns only when the test has started further processes.
const startWait = 5 * time.Second

// A Process is one process of a [Fleet], on a simulated host of its own. It keeps its address and
// its disk when it restarts.
type Process[A any] struct {
	fleet   *Fleet[A]
	number  int
	machine *simtest.Process
	program Program[A]

	// instance is nil while the process is down. Any goroutine may read it.
	instance atomic.Pointer[instance[A]]
	// previous is the instance that has ended last, or nil.
	previous *instance[A]
}

// String returns "process" and the number.
func (p *Process[A]) String() string { return fmt.Sprint("process ", p.number) }

func (p *Process[A]) current() *instance[A] { return p.instance.Load() }

// isClient reports whether a running process is not a founder, and has no member.
func (p *Process[A]) isClient() bool {
	return p.machine.Options.Join != "" && len(raftactor.Groups(p.current().system)) == 0
}

// App returns the result of the program, and waits for it if necessary. Each start returns a new
// result.
func (p *Process[A]) App() A {
	t := p.fleet.t
	t.Helper()
	in := p.mustRun("using")
	if !awaitClosed(in.started, patience) {
		t.Fatalf("raftactortest: %v: the program has not returned after %v", p, patience)
	}
	if in.err != nil {
		p.fleet.checkProcesses()
		t.FailNow()
	}
	return in.app
}

// Kill ends the process like kill -9. From this instant, its members can neither send nor write,
// and everything that they have written stays on the disk.
//
// Go cannot kill goroutines, so the program's context still ends, and its Close is still called.
// Until then, your own code can still reach its files and your fakes.
func (p *Process[A]) Kill() {
	p.fleet.t.Helper()
	p.mustRun("killing")
	p.fleet.journal.addFault("kill %v", p)
	p.end(true)
}

// Stop ends the process gracefully, as after SIGTERM, and waits until it has ended. An error from
// Close fails the test.
func (p *Process[A]) Stop() {
	t := p.fleet.t
	t.Helper()
	in := p.mustRun("stopping")
	p.fleet.journal.addFault("stop %v", p)
	hasFailed := in.failure() != nil
	p.end(false)
	p.mustEnd()
	// A fault of the test may leave commands unfinished, which Close reports with ErrUnknown.
	if in.closeErr != nil && !hasFailed && !errors.Is(in.closeErr, raft.ErrUnknown) {
		t.Errorf("raftactortest: stopping %v: %v", p, in.closeErr)
	}
}

// Start starts a process that is down. It does not wait until the process is ready, because that
// may need others: see [Fleet.AwaitReady]. An error of the program fails the test.
func (p *Process[A]) Start() {
	p.fleet.t.Helper()
	p.mustBeDown("starting")
	p.fleet.journal.add("start %v", p)
	if in := p.launch(); awaitClosed(in.started, startWait) {
		p.App()
	}
}

// Install replaces the program of a process that is down.
func (p *Process[A]) Install(program Program[A]) {
	p.fleet.t.Helper()
	p.mustBeDown("installing a program in")
	p.fleet.journal.addFault("install another program in %v", p)
	p.setProgram(program)
}

// Wipe empties the disk of a process that is down: Options.Dir, and the files beside it.
func (p *Process[A]) Wipe() {
	t := p.fleet.t
	t.Helper()
	p.mustBeDown("wiping")
	p.fleet.journal.addFault("wipe the disk of %v", p)
	dir := p.machine.Options.Dir
	err := os.RemoveAll(filepath.Dir(dir))
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		t.Fatalf("raftactortest: wiping %v: %v", p, err)
	}
}

// Cut partitions the process from the others, or from all processes if you name none. The traffic
// is held and no connection is refused, as after the failure of a switch. A cut outlasts restarts,
// and ends with [Process.Heal].
func (p *Process[A]) Cut(others ...*Process[A]) {
	if len(others) == 0 {
		p.fleet.journal.addFault("cut %v off", p)
		p.machine.Silence()
		return
	}
	var names []string
	for _, other := range others {
		names = append(names, other.String())
		p.machine.Cut(other.machine)
	}
	p.fleet.journal.addFault("cut %v from %s", p, strings.Join(names, " and "))
}

// Heal ends the cuts that involve this process, as the receiver of Cut or as an argument. The held
// traffic then arrives.
func (p *Process[A]) Heal() {
	p.fleet.journal.add("heal %v", p)
	p.machine.Heal()
}

// LoseReply loses the reply to the next command of the process, or to its next call of a grain. The
// request takes effect, and then fails with ErrUnknown without waiting for its timeout. LoseReply
// does not apply to plain messages such as raft.Propose.
func (p *Process[A]) LoseReply() {
	p.fleet.t.Helper()
	in := p.mustRun("losing a reply in")
	p.fleet.journal.addFault("lose the next reply in %v", p)
	in.interceptor.losesReply.Store(true)
}

func (p *Process[A]) setProgram(program Program[A]) {
	p.fleet.t.Helper()
	if program == nil {
		p.fleet.t.Fatalf("raftactortest: the program of %v is nil", p)
	}
	p.program = program
}

// launch calls the program in a new actor system, without waiting for it.
func (p *Process[A]) launch() *instance[A] {
	if p.previous != nil {
		p.machine.Restart()
	}
	in := newInstance[A](p.machine.System)
	p.observe(in)
	in.start(p.program, p.machine.Options)
	p.instance.Store(in)
	return in
}

// observe connects the actor system of a new instance to the fleet.
func (p *Process[A]) observe(in *instance[A]) {
	f, name := p.fleet, p.String()
	in.interceptor = &interceptor{
		raftActors: newRaftActors(in.system), process: name,
		fates: &f.fates, tally: &f.tally, journal: f.journal,
		isServing: func() bool { return p.current() == in && in.hasStarted() },
	}
	in.system.EventStream.Subscribe(in.interceptor.onEvent)
	f.witness.watch(in.system, name)
	hooks.SetKit(in.system, fatetest.Kit{Observer: in.interceptor, Chooser: in.interceptor})
	persystem.EdgesOf(in.system).OnApplied = func(a persystem.Applied) {
		in.interceptor.advance(a.Group, a.Index)
		f.witness.onApplied(name, a)
	}
}

// end begins to end the process. A kill takes no time, so the instance closes in the background.
func (p *Process[A]) end(isKill bool) {
	in := p.instance.Swap(nil)
	p.previous = in
	if isKill {
		p.machine.Kill()
	}
	in.cancel()
	go in.close(isKill, p.machine.Kill)
}

// awaitEnd waits until the previous instance has released the disk.
func (p *Process[A]) awaitEnd() error {
	if p.previous == nil || awaitClosed(p.previous.closed, 2*patience) {
		return nil
	}
	return fmt.Errorf("raftactortest: %v has not ended after %v: its program, its Close or its "+
		"apply function does not return", p, 2*patience)
}

func (p *Process[A]) mustEnd() {
	p.fleet.t.Helper()
	if err := p.awaitEnd(); err != nil {
		p.previous = nil // the end of the test need not wait again
		p.fleet.t.Fatal(err)
	}
}

func (p *Process[A]) mustRun(operation string) *instance[A] {
	p.fleet.t.Helper()
	in := p.current()
	if in == nil {
		p.fleet.t.Fatalf("raftactortest: %s %v: it is down: call Start first", operation, p)
	}
	return in
}

func (p *Process[A]) mustBeDown(operation string) {
	p.fleet.t.Helper()
	if p.current() != nil {
		p.fleet.t.Fatalf("raftactortest: %s %v: it runs: call Stop or Kill first", operation, p)
	}
	p.mustEnd()
}

// snapshot makes all members of the process take snapshots.
func (p *Process[A]) snapshot() {
	t := p.fleet.t
	t.Helper()
	p.fleet.journal.add("save snapshots in %v", p)
	if err := p.current().interceptor.snapshot(); err != nil {
		t.Errorf("raftactortest: %v: saving a snapshot of %v", p, err)
	}
}

// compact makes all members of the process take snapshots, and compact their logs.
func (p *Process[A]) compact() {
	t := p.fleet.t
	t.Helper()
	p.fleet.journal.add("compact the logs of %v", p)
	if err := p.current().interceptor.compact(); err != nil {
		t.Errorf("raftactortest: %v: saving a snapshot of %v", p, err)
	}
	time.Sleep(pollPause) // in fake time, this waits until the members have compacted
}

// awaitClosed waits for a channel to be closed, and reports whether that happened within the
// timeout.
func awaitClosed(done <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(timeout):
		return false
	}
}
