package raftactortest

import (
	"cmp"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// An apply function that compares a deadline with time.Now looks deterministic as long as all
// members apply a command at about the same time. Only a much later replay reveals the mistake.
//
// That replay is a separate run, because the faults of a seed compact the logs, and would leave
// only the last commands to replay. It is optional, because the kit cannot stop the timers of a
// test's fakes, and because a scenario may count its runs or the starts of its program.

const (
	// replayWorkTime is the time for which each version of the program fills the log.
	replayWorkTime = 10 * time.Second
	// downtime is longer than a deadline of a year.
	downtime = 400 * 24 * time.Hour
	// These are the fsync times after the downtime. A periodic alarm may catch up with one command for
	// each missed period, and on fast disks these commands would take no fake time. Slow disks limit
	// their number. The disks are faster during the start, because a program's start may have short
	// deadlines.
	startSyncTime, replaySyncTime = 4 * time.Millisecond, 100 * time.Millisecond
)

// replayLate is the run for Scenario.LateReplay. The states are compared when its fleet is closed.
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

// restartLate kills all processes, and starts them again after the downtime. If there are several,
// one first saves its state in a snapshot. Otherwise all members would replay their logs, and agree
// on the same wrong state.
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
