package raftactortest

import (
	"cmp"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// An apply function that compares a deadline with time.Now agrees with itself for as long as all
// members apply a command at about the same time. Only a much later replay shows the mistake.
//
// That replay is a run of its own, because the faults of a seed compact the logs, and would leave
// only the last commands. It is an option, because the kit cannot stop the timers of a test's
// fakes, and because a scenario may count its runs or the starts of its program.

const (
	// replayWorkTime is the time for which each version of the program fills the log.
	replayWorkTime = 10 * time.Second
	// downtime outlasts a deadline of a year.
	downtime = 400 * 24 * time.Hour
	// A periodic alarm may catch up with one command for each missed period, and these would take
	// no fake time. Slow disks limit their number. A start may have short deadlines, though.
	startSyncTime, replaySyncTime = 4 * time.Millisecond, 100 * time.Millisecond
)

// replayLate is the run for Scenario.LateReplay. The end of its fleet compares the states.
func (s Scenario[A]) replayLate(t placedT, w *simtest.World, j *journal, seed uint64) {
	f := newFleet(t, w, j, cmp.Or(s.Processes, 3), s.Program)
	f.start()
	load := newWorkload(t, f, s.Work, seed)
	defer load.finish()
	time.Sleep(replayWorkTime)
	if s.Upgrade != nil {
		for _, p := range f.processes {
			f.deploy(p, s.Upgrade)
		}
		time.Sleep(replayWorkTime)
	}
	load.finish()
	j.add("end the work")
	if f.AwaitReady(); !t.Failed() {
		f.restartLate()
	}
}

// restartLate starts all processes again after the downtime. One of several keeps its state in a
// snapshot, because the members that apply their logs would agree on a wrong state.
func (f *Fleet[A]) restartLate() {
	if len(f.processes) > 1 {
		f.processes[0].snapshot()
	}
	for _, p := range f.processes {
		p.Kill()
	}
	for _, p := range f.processes {
		p.mustEnd()
	}
	f.Advance(downtime)
	f.witness.setHint("the log was applied again after more than a year: if the apply function " +
		"calls time.Now, time.Since or time.Until, use Meta.Time instead")
	f.journal.add("start all processes with slow disks")
	for _, p := range f.processes {
		p.machine.Disk.SetSyncTime(startSyncTime)
		p.launch()
	}
	f.AwaitReady()
	for _, p := range f.processes {
		p.machine.Disk.SetSyncTime(replaySyncTime)
	}
}
