package raftactortest

import (
	"math/rand/v2"
	"slices"
	"time"

	"example.com/raftactor/internal/simtest"
)

const (
	// faultsPerRun is the length of a schedule, without the steps of an upgrade.
	faultsPerRun = 10
	// calmMax limits the time between two faults. The next may come before all is well again.
	calmMax = 2 * time.Second
	// A fault lasts for up to faultMax, which is longer than an election and a lease of the module
	// cluster. Some are over before any timeout.
	faultMax, shortFaultMax = 6 * time.Second, 300 * time.Millisecond

	slowSyncTime, slowLinkDelay = 200 * time.Millisecond, 100 * time.Millisecond
)

// A disturber causes the faults of one seed, one at a time. None of them may lose an acknowledged
// command, so a correct program passes with every seed.
type disturber[A any] struct {
	*Fleet[A]
	random *rand.Rand
	// next is the program of the upgrade, or nil.
	next Program[A]
}

// A fault begins, calls last, and ends.
type fault[A any] struct {
	// processesMin is the size of the smallest fleet in which the fault makes sense.
	processesMin int
	cause        func(target, other *Process[A], last func())
}

func (d *disturber[A]) faults() []fault[A] {
	all := []fault[A]{
		{1, d.kill},
		{1, d.kill},
		{1, d.stop},
		{1, d.killAfterSnapshot},
		{1, d.slowDisk},
		{2, d.killAll},
		{2, d.cutOff},
		{2, d.cutOff},
		{2, d.slowLink},
		{3, d.cutLink},
		{3, d.wipe},
	}
	needsMore := func(f fault[A]) bool { return f.processesMin > len(d.processes) }
	return slices.DeleteFunc(all, needsMore)
}

// run follows the schedule until its end, or until the test has failed.
func (d *disturber[A]) run() {
	var upgrades []int // for each process, the number of faults before its upgrade
	if d.next != nil {
		for range d.processes {
			upgrades = append(upgrades, 1+d.random.IntN(faultsPerRun-1))
		}
		slices.Sort(upgrades)
	}
	for count := range faultsPerRun {
		for _, p := range d.processes {
			p.App() // a program may need a majority for its start
		}
		d.pause(calmMax)
		for k, after := range upgrades {
			if after == count {
				d.upgrade(d.processes[k], d.next, d.processes)
			}
		}
		if !d.checkProcesses() || d.t.Failed() { // a restart would hide the failure of a member
			d.t.FailNow()
		}
		d.disturb()
	}
}

// disturb causes one fault. It draws the same random numbers whatever the state of the processes
// is, so that a seed always has the same faults.
func (d *disturber[A]) disturb() {
	faults, count := d.faults(), len(d.processes)
	chosen := faults[d.random.IntN(len(faults))]
	target, distance := d.processes[d.random.IntN(count)], 1+d.random.IntN(max(1, count-1))
	hitsLeader, group := d.random.IntN(2) == 0, d.random.Uint32()
	duration := durationBelow(d.random, faultMax)
	if d.random.IntN(4) == 0 {
		duration %= shortFaultMax
	}
	if groups := d.groups(); hitsLeader && len(groups) > 0 {
		if leader, err := d.findLeader(groups[group%uint32(len(groups))]); err == nil {
			target = leader
		}
	}
	other := d.processes[(target.number-1+distance)%count]
	chosen.cause(target, other, func() { time.Sleep(duration) })
}

func (d *disturber[A]) pause(limit time.Duration) { time.Sleep(durationBelow(d.random, limit)) }

func (d *disturber[A]) kill(p, _ *Process[A], last func()) {
	p.Kill()
	last()
	p.Start()
}

func (d *disturber[A]) stop(p, _ *Process[A], last func()) {
	p.Stop()
	last()
	p.Start()
}

// killAfterSnapshot makes the members restore their states, and not only apply their logs.
func (d *disturber[A]) killAfterSnapshot(p, other *Process[A], last func()) {
	d.AwaitReady()
	p.snapshot()
	d.kill(p, other, last)
}

func (d *disturber[A]) killAll(_, _ *Process[A], last func()) {
	for _, p := range d.processes {
		p.Kill()
	}
	last()
	for _, p := range d.processes {
		p.mustEnd()
	}
	d.journal.add("start all processes")
	for _, p := range d.processes { // together, because a program may wait for a majority
		p.launch()
	}
}

// wipe waits before and after the loss of the disk, so that a majority always has the data.
func (d *disturber[A]) wipe(p, _ *Process[A], last func()) {
	d.AwaitReady()
	p.Kill()
	p.Wipe()
	last()
	p.Start()
	d.AwaitReady()
}

func (d *disturber[A]) cutOff(p, _ *Process[A], last func()) {
	p.Cut()
	last()
	p.Heal()
}

func (d *disturber[A]) cutLink(p, other *Process[A], last func()) {
	p.Cut(other)
	last()
	p.Heal()
}

// slowDisk ends with a kill, which then meets commands between their proposal and their commit.
func (d *disturber[A]) slowDisk(p, _ *Process[A], last func()) {
	d.journal.add("slow down the disk of %v", p)
	p.machine.Disk.SetSyncTime(slowSyncTime)
	last()
	p.Kill()
	p.machine.Disk.Heal()
	p.Start()
}

// slowLink ends with a kill for the same reason.
func (d *disturber[A]) slowLink(p, _ *Process[A], last func()) {
	d.journal.add("slow down the network of %v", p)
	p.machine.SetLink(simtest.Link{Delay: slowLinkDelay})
	last()
	p.Kill()
	p.machine.SetLink(simtest.Link{})
	p.Start()
}
