package raftactortest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

const (
	// patience limits each wait for the processes, in fake time.
	patience  = 2 * time.Minute
	pollPause = 20 * time.Millisecond
	// comparisonTime is enough for idle members to catch up, and to compare their states.
	comparisonTime = 20 * time.Second
	// disconnectTime is enough for a silent connection to end.
	disconnectTime = 2 * time.Second
)

// A Program starts one process of an application, and returns what a test needs to use it, often
// just the [raftactor.Value]. It opens its groups in the given actor system. The options contain
// ID, Founders or Join, Address, Dir and Insecure. The program adds its own, such as Version.
//
// The disk of the process is the parent directory of Options.Dir. Keep the files of a durable state
// machine there, for example in o.Dir + ".db", so that [Process.Wipe] removes them with the log.
// All processes share the test's global variables, so keep the state of a process in A.
//
// ctx ends when the process is stopped or killed. The goroutines of the process must end then, or
// in a method Close of A, which may take a context and may return an error. The fleet closes the
// remaining members, and stops the remaining actors. A program that calls raft.Spawn must stop its
// members in Close, and close their store and their connections.
type Program[A any] func(
	ctx context.Context, system *actor.ActorSystem, o raftactor.Options,
) (A, error)

// A Fleet holds the processes of a test. Its methods, and the methods of its processes, fail the
// test after an error. Call them only on the test's goroutine.
type Fleet[A any] struct {
	// t reports failures at the line of Run or Explore (see placedT). While a function of the user's
	// test runs, it is that test's own t.
	t         testing.TB
	world     *simtest.World
	processes []*Process[A]
	journal   *journal
	witness   *witness
	fates     fateChooser
	tally     tally
}

// Run starts the given number of processes of a program, which bootstrap their groups together.
// When they are ready, it calls test in fake time. test must use the t that it gets. It cannot call
// t.Run or t.Parallel, so call those before Run.
//
// Run also fails the test in these cases:
//
//   - Two members with the same Options.Version have different results or states, or one member has
//     a different result after a restart. To compare the states, Run heals all network partitions
//     at the end. Without HashState for a custom state machine, it compares only the results.
//   - A program returns an error, or the test ends while a process runs with a failed member. A
//     test that expects a member to fail must stop its process afterwards.
//   - The test is blocked for 15 minutes of fake time, outside time.Sleep and Advance, and no
//     member applies a command. The usual cause is a request without a deadline while there is no
//     quorum.
//   - A goroutine of a process has not ended.
//
// After a failure, Run prints what has happened to the processes, and their last warnings. With -v,
// it prints more of their logs.
func Run[A any](
	t *testing.T, processes int, program Program[A], test func(t *testing.T, f *Fleet[A]),
) {
	t.Helper()
	at := callersPlace()
	simulate(t, at, "", func(t *testing.T, w *simtest.World, j *journal) {
		f := newFleet(placedT{t, at}, w, j, processes, program)
		f.start()
		f.call(t, func() { test(t, f) })
	})
}

func newFleet[A any](
	t placedT, w *simtest.World, j *journal, count int, program Program[A],
) *Fleet[A] {
	if count < 1 {
		t.Fatalf("raftactortest: the number of processes is %d, want at least 1", count)
	}
	f := &Fleet[A]{t: t, world: w, journal: j, witness: newWitness(t, j)}
	t.Cleanup(f.close)
	for _, machine := range w.Processes(count) {
		f.add(machine, program)
	}
	return f
}

// start starts the founders, and waits until they are ready.
func (f *Fleet[A]) start() {
	for _, p := range f.processes {
		p.launch()
	}
	f.AwaitReady()
	f.checkFounding()
}

func (f *Fleet[A]) add(machine *simtest.Process, program Program[A]) *Process[A] {
	f.t.Helper()
	p := &Process[A]{fleet: f, number: len(f.processes) + 1, machine: machine}
	// Put the store into a subdirectory, so that a durable state machine can keep its files next to it
	// on the same simulated disk.
	machine.Options.Dir = filepath.Join(machine.Options.Dir, "raft")
	if err := os.Mkdir(machine.Options.Dir, 0o700); err != nil {
		f.t.Fatalf("raftactortest: adding %v: %v", p, err)
	}
	p.setProgram(program)
	f.processes = append(f.processes, p)
	return p
}

// checkFounding fails the test if the program has ignored its options. Each process would then have
// a group of its own, and no fault would have any effect.
func (f *Fleet[A]) checkFounding() {
	statuses := f.processes[0].current().statuses()
	isShared := func(s *raft.Status) bool { return len(s.Members) > 1 }
	if len(f.processes) > 1 && len(statuses) > 0 && !slices.ContainsFunc(statuses, isShared) {
		f.t.Fatalf("raftactortest: process 1 is the only member of the group %q: open it with "+
			"the options that the program gets", statuses[0].Group)
	}
}

// Process returns the process with a number, from 1 up. A founder's number is also its Options.ID.
func (f *Fleet[A]) Process(number int) *Process[A] {
	f.t.Helper()
	if count := len(f.processes); number < 1 || number > count {
		f.t.Fatalf("raftactortest: no process %d: the numbers are 1 to %d", number, count)
	}
	return f.processes[number-1]
}

// Processes returns all processes in the order of their numbers, including those that are down.
func (f *Fleet[A]) Processes() []*Process[A] { return slices.Clone(f.processes) }

func (f *Fleet[A]) running() []*Process[A] {
	return slices.DeleteFunc(f.Processes(), func(p *Process[A]) bool { return p.current() == nil })
}

// Add starts a new process. Its Options.Join lists the addresses of the others.
//
// To add a client, let the program pass only these addresses to [raftactor.Connect], which rejects
// the other options of a member:
//
//	return raftactor.Connect(system, "bank", o.Join, raftactor.Options{Insecure: true}, apply)
//
// To upgrade a client, call Stop, Install and Start on its [Process].
func (f *Fleet[A]) Add(program Program[A]) *Process[A] {
	f.t.Helper()
	var addresses []string
	for _, p := range f.processes {
		addresses = append(addresses, p.machine.Address)
	}
	machine := f.world.Process()
	machine.Options.Join = strings.Join(addresses, ",")
	p := f.add(machine, program)
	p.Start()
	return p
}

// Leader waits until a group has a leader that reaches a quorum, and returns the leader's process.
func (f *Fleet[A]) Leader(group string) (leader *Process[A]) {
	f.t.Helper()
	f.await(fmt.Sprintf("a leader of the group %q", group), func() (err error) {
		leader, err = f.findLeader(group)
		return err
	})
	return leader
}

func (f *Fleet[A]) findLeader(group string) (*Process[A], error) {
	statuses := map[*Process[A]]*raft.Status{}
	for _, p := range f.running() {
		if s := p.current().status(group); s != nil {
			statuses[p] = s
		}
	}
	if len(statuses) == 0 {
		return nil, fmt.Errorf("no process has a member of it; the groups are %q", f.groups())
	}
	for p, own := range statuses {
		followers := 0 // with the leader itself
		for other, s := range statuses {
			if s.Term == own.Term && s.Leader == own.Id && p.machine.Reaches(other.machine) &&
				raftstatus.Member(own, s.Id).GetVoter() {
				followers++
			}
		}
		if own.Role == raft.Status_LEADER && followers > len(raftstatus.Voters(own))/2 {
			return p, nil
		}
	}
	return nil, errors.New("a quorum of its voters must run, and reach each other")
}

// groups returns the sorted names of the groups that have a member in a running process.
func (f *Fleet[A]) groups() (names []string) {
	for _, p := range f.running() {
		names = append(names, raftactor.Groups(p.current().system)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// AwaitReady waits until all running processes are ready, as a deployment does before it stops the
// next one. Each member then has a leader, has caught up, and votes if it is meant to.
func (f *Fleet[A]) AwaitReady() {
	f.t.Helper()
	f.await("the processes to be ready", func() error {
		f.t.Helper()
		if !f.checkProcesses() {
			f.t.FailNow()
		}
		for _, p := range f.running() {
			if err := p.current().ready(); err != nil {
				return fmt.Errorf("%v: %w", p, err)
			}
		}
		// Also look for a leader, because a member is slow to notice a lost quorum.
		for _, group := range f.groups() {
			if _, err := f.findLeader(group); err != nil {
				return fmt.Errorf("the group %q has no leader: %w", group, err)
			}
		}
		return nil
	})
}

// Upgrade installs a new program in a rolling upgrade. It restarts one process at a time, and waits
// until all are ready. The last process takes a snapshot first, so the members diverge if the new
// program changes the effect of old commands.
//
// A client, which is an added process without a member, keeps its program. See [Process.Install].
func (f *Fleet[A]) Upgrade(program Program[A]) {
	f.t.Helper()
	for _, p := range f.processes {
		p.mustRun("upgrading")
	}
	f.AwaitReady()
	servers := slices.DeleteFunc(f.Processes(), (*Process[A]).isClient)
	for _, p := range servers {
		f.upgrade(p, program, servers)
	}
}

// upgrade upgrades p, as one step of a rolling upgrade of all.
func (f *Fleet[A]) upgrade(p *Process[A], program Program[A], all []*Process[A]) {
	f.t.Helper()
	f.AwaitReady()
	// The last process takes a snapshot, so that it keeps the old program's state, which the members
	// then compare with the replayed states. A single process has no peer to compare with, so it
	// replays its log, and the test itself sees the result.
	if p == all[len(all)-1] && len(all) > 1 {
		p.snapshot()
	}
	f.deploy(p, program)
}

// deploy restarts a process with a different program.
func (f *Fleet[A]) deploy(p *Process[A], program Program[A]) {
	f.t.Helper()
	p.Stop()
	p.Install(program)
	p.Start()
	f.AwaitReady()
}

// Compact makes the members in all running processes take snapshots and compact their logs, as they
// do after many commands. A member that has missed commands then receives a snapshot, and a stream
// that needs those commands ends with [raft.ErrCompacted].
//
// Compact first lets 2 s pass, so that the connections across a network partition end. Otherwise
// they would still deliver the commands that they hold.
func (f *Fleet[A]) Compact() {
	f.t.Helper()
	time.Sleep(disconnectTime)
	for _, p := range f.running() {
		p.compact()
	}
}

// Advance lets time pass, like time.Sleep, but a month takes about as little real time as a minute.
// It skips the heartbeats and lease renewals while no process sends or writes anything, and no
// leader or lease changes because of that.
//
// Alarms, reminders and the program's own timers fire at their times, and the real time grows with
// their number. During skipped time, the timeouts of raftactor's own requests stand still, but the
// deadlines of contexts do not.
func (f *Fleet[A]) Advance(d time.Duration) {
	f.t.Helper()
	if d < 0 {
		f.t.Fatalf("raftactortest: cannot pass %v: time does not go back", d)
	}
	f.journal.add("let %v pass", d)
	f.journal.noteActivity(d)
	f.world.Skip(d)
}

// await polls until check returns nil.
func (f *Fleet[A]) await(what string, check func() error) {
	f.t.Helper()
	for start := time.Now(); ; time.Sleep(max(pollPause, time.Since(start)/10)) {
		err := check()
		if err == nil {
			return
		}
		if f.witness.hasFound() { // a member that has diverged is not ready
			f.t.FailNow()
		}
		if time.Since(start) > patience {
			f.t.Fatalf("raftactortest: waited %v for %s: %v", patience, what, err)
		}
	}
}

// checkProcesses fails the test for each process whose program or member has failed. It returns
// true if none has.
func (f *Fleet[A]) checkProcesses() bool {
	f.t.Helper()
	isSound := true
	for _, p := range f.running() {
		if err := p.current().failure(); err != nil {
			if isSound = false; !p.current().isReported.Swap(true) {
				f.t.Errorf("raftactortest: %v: %v", p, err)
			}
		}
	}
	return isSound
}

// compareStates heals all network partitions, and gives the members the time to compare their
// states.
func (f *Fleet[A]) compareStates() {
	for _, p := range f.processes {
		p.machine.Heal()
	}
	if len(f.running()) > 1 && f.witness.takeNews() && !f.witness.hasFound() {
		time.Sleep(comparisonTime)
	}
}

// close runs the final checks, and ends all processes.
func (f *Fleet[A]) close() {
	f.fates.end()
	f.compareStates()
	f.checkProcesses()
	f.t.Logf("the program has met: %v", &f.tally)
	for _, p := range f.running() {
		p.end(true)
	}
	for _, p := range f.processes {
		if err := p.awaitEnd(); err != nil {
			f.t.Error(err)
		}
	}
}
