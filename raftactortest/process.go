package raftactortest

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/simtest"
)

// startWait limits the time for which Start waits for a program. One that needs a majority returns
// only when the test has started further processes.
const startWait = 5 * time.Second

// A Process is one process of a [Fleet], on a machine of its own. It keeps its address and its disk
// when it starts again.
type Process[A any] struct {
	fleet   *Fleet[A]
	number  int
	machine *simtest.Process
	program Program[A]

	// instance is nil while the process is down. Any goroutine reads it.
	instance atomic.Pointer[instance[A]]
	// previous is the instance that has ended last, or nil.
	previous *instance[A]
}

// String returns "process" and the number.
func (p *Process[A]) String() string { return fmt.Sprint("process ", p.number) }

func (p *Process[A]) current() *instance[A] { return p.instance.Load() }

// isClient reports whether a process that runs is no founder, and has no member.
func (p *Process[A]) isClient() bool {
	return p.machine.Options.Join != "" && len(p.current().members()) == 0
}

// App returns the result of the program, and waits for it if necessary. Each start has a new one.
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

// Kill ends the process as kill -9 does: from this instant, it can neither send nor write. Go
// cannot kill goroutines, so its context still ends, and Close is still called.
func (p *Process[A]) Kill() {
	p.fleet.t.Helper()
	p.mustRun("killing")
	p.fleet.journal.add("kill %v", p)
	p.end(true)
}

// Stop ends the process in order, as after SIGTERM, and waits for that. An error of Close fails the
// test.
func (p *Process[A]) Stop() {
	t := p.fleet.t
	t.Helper()
	in := p.mustRun("stopping")
	p.fleet.journal.add("stop %v", p)
	hasFailed := in.failure() != nil
	p.end(false)
	p.mustEnd()
	if in.closeErr != nil && !hasFailed {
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
	p.fleet.journal.add("install another program in %v", p)
	p.setProgram(program)
}

// Wipe empties the disk of a process that is down.
func (p *Process[A]) Wipe() {
	t := p.fleet.t
	t.Helper()
	p.mustBeDown("wiping")
	p.fleet.journal.add("wipe the disk of %v", p)
	dir := p.machine.Options.Dir
	err := os.RemoveAll(dir)
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil {
		t.Fatalf("raftactortest: wiping %v: %v", p, err)
	}
}

// Cut holds all traffic between the process and the others, or all processes if none is named. As
// after the failure of a switch, no connection is refused. A cut outlasts restarts, until Heal.
func (p *Process[A]) Cut(others ...*Process[A]) {
	if len(others) == 0 {
		p.fleet.journal.add("cut %v off", p)
		p.machine.Silence()
		return
	}
	var names []string
	for _, other := range others {
		names = append(names, other.String())
		p.machine.Cut(other.machine)
	}
	p.fleet.journal.add("cut %v from %s", p, strings.Join(names, " and "))
}

// Heal ends the cuts that this process has called for or is named in. The held traffic arrives.
func (p *Process[A]) Heal() {
	p.fleet.journal.add("heal %v", p)
	p.machine.Heal()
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
	p.fleet.witness.watch(p.machine.System, p.String())
	in := startInstance(p.program, p.machine.System, p.machine.Options)
	p.instance.Store(in)
	return in
}

// end begins to end the process. A kill takes no time, so the instance closes in the background.
func (p *Process[A]) end(isKill bool) {
	in := p.instance.Swap(nil)
	p.previous = in
	if isKill {
		p.machine.Kill()
	}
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

// snapshot has all members of the process save their states.
func (p *Process[A]) snapshot() {
	t := p.fleet.t
	t.Helper()
	p.fleet.journal.add("save snapshots in %v", p)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, m := range member.Members(p.current().system) {
		if err := m.Snapshot(ctx); err != nil && m.Running().Err() == nil {
			t.Errorf("raftactortest: %v: saving a snapshot of the group %q: %v", p, m.Name(), err)
		}
	}
}

// awaitClosed reports whether a channel is closed within a time.
func awaitClosed(done <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(timeout):
		return false
	}
}
