package raftactortest

import (
	"slices"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

const (
	// A fault lasts for up to faultMax, which is longer than an election, and than a lease of the
	// module cluster. Some faults last only up to shortFaultMax, and so end before any timeout.
	faultMax, shortFaultMax = 6 * time.Second, 300 * time.Millisecond
	// replacementTime is longer than an election, and shorter than the timeout of Ask.
	replacementTime = 3 * time.Second

	slowSyncTime, slowLinkDelay = 200 * time.Millisecond, 100 * time.Millisecond
	// slowSnapshotsTime is the total delay of the snapshots of all groups in a process.
	slowSnapshotsTime = time.Second
)

// A fault is one kind of failure. Its function cause starts the fault, calls last, which sleeps for
// the fault's duration, and then ends the fault.
type fault[A any] struct {
	// processesMin is the size of the smallest fleet in which the fault makes sense.
	processesMin int
	cause        func(target, other *Process[A], last func())
}

// faults returns the faults that suit the size of the fleet. There are at most faultsPerRun.
func (d *disturber[A]) faults() []fault[A] {
	all := []fault[A]{
		{1, d.killLeader},
		{1, d.stop},
		{1, d.killAfterSnapshot},
		{1, d.slowDisk},
		{2, d.killAll},
		{2, d.cutOff},
		{2, d.cutOffLeader},
		{2, d.slowLink},
		{3, d.cutLink},
		{3, d.wipe},
	}
	needsMore := func(f fault[A]) bool { return f.processesMin > len(d.processes) }
	return slices.DeleteFunc(all, needsMore)
}

// disturb causes one fault. It draws the same random numbers whatever the state of the processes
// is, so that a seed always has the same faults.
func (d *disturber[A]) disturb(f fault[A]) {
	count := len(d.processes)
	target, distance := d.processes[d.random.IntN(count)], 1+d.random.IntN(max(1, count-1))
	duration := durationBelow(d.random, faultMax)
	if d.random.IntN(4) == 0 {
		duration %= shortFaultMax
	}
	if d.random.IntN(2) == 0 {
		target = d.leaderOr(target)
	}
	other := d.processes[(target.number-1+distance)%count]
	f.cause(target, other, func() { time.Sleep(duration) })
}

// leaderOr returns the leader of a random group, or p if that has none.
func (d *disturber[A]) leaderOr(p *Process[A]) *Process[A] {
	if groups, k := d.groups(), d.random.Uint32(); len(groups) > 0 {
		if leader, err := d.findLeader(groups[k%uint32(len(groups))]); err == nil {
			return leader
		}
	}
	return p
}

// leaveAllBehind partitions each process in turn, until the others have compacted their logs. It
// begins with a leader, whose partition outlasts the timeouts of its requests and its leases.
func (d *disturber[A]) leaveAllBehind() {
	if len(d.processes) == 1 {
		return
	}
	d.AwaitReady()
	leader := d.leaderOr(d.processes[0])
	d.leaveBehind(leader, func() {
		time.Sleep(replacementTime)
		d.load.rest(workTimeout - replacementTime) // further calls would only cost real time
	})
	for _, p := range d.processes {
		if p != leader {
			d.leaveBehind(p, func() { time.Sleep(time.Second) })
		}
	}
}

// leaveBehind partitions a process while requests are in flight, until the others have compacted
// their logs. Its members then restore snapshots while they run, and their streams have a gap.
func (d *disturber[A]) leaveBehind(p *Process[A], last func()) {
	d.stopIfFailed()
	d.journal.addFault("slow down the network of %v", p)
	p.machine.SetLink(simtest.Link{Delay: slowLinkDelay})
	time.Sleep(time.Second)
	p.Cut()
	p.machine.SetLink(simtest.Link{})
	last()
	d.Compact()
	p.Heal()
	// Give the process time to catch up: a follower counts as ready even if it has missed commands.
	time.Sleep(time.Second)
	d.AwaitReady()
}

// killLeader kills a leader, preferably just before a background job on it proposes the command
// that records its work.
func (d *disturber[A]) killLeader(p, _ *Process[A], last func()) {
	d.AwaitReady()
	p = d.leaderOr(p)
	p.killAt(beforeBackgroundWrite, beforeWrite)
	last()
	p.Start()
}

// cutOffLeader partitions a leader until it is replaced, so that its pending requests reach its
// successor.
func (d *disturber[A]) cutOffLeader(p, other *Process[A], _ func()) {
	d.AwaitReady()
	d.cutOff(d.leaderOr(p), other, func() { time.Sleep(replacementTime) })
}

func (d *disturber[A]) stop(p, _ *Process[A], last func()) {
	p.Stop()
	last()
	p.Start()
}

// killAfterSnapshot kills a process after a snapshot, so that its members restore their states
// instead of only replaying their logs. The snapshots are slow, so that commands are applied while
// they are being written.
func (d *disturber[A]) killAfterSnapshot(p, _ *Process[A], last func()) {
	d.AwaitReady()
	groups := max(1, len(p.current().interceptor.running()))
	p.machine.Disk.SetSnapshotDelay(slowSnapshotsTime / time.Duration(groups))
	p.snapshot()
	p.machine.Disk.SetSnapshotDelay(0)
	p.killAt(afterWrite)
	last()
	p.Start()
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

// wipe kills a process and erases its disk. It waits for readiness before and after, so that a
// quorum always has the data.
func (d *disturber[A]) wipe(p, _ *Process[A], last func()) {
	d.AwaitReady()
	// A member of raft.Spawn would need an operator to add it again.
	canRejoin := len(p.current().interceptor.spawned()) == 0
	p.Kill()
	if canRejoin {
		p.Wipe()
	}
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

// slowDisk slows a process's disk, and then kills the process, so that the kill hits commands
// between their proposal and their commit.
func (d *disturber[A]) slowDisk(p, _ *Process[A], last func()) {
	d.journal.addFault("slow down the disk of %v", p)
	p.machine.Disk.SetSyncTime(slowSyncTime)
	last()
	p.Kill()
	p.machine.Disk.Heal()
	p.Start()
}

// slowLink is like slowDisk, but slows the network.
func (d *disturber[A]) slowLink(p, _ *Process[A], last func()) {
	d.journal.addFault("slow down the network of %v", p)
	p.machine.SetLink(simtest.Link{Delay: slowLinkDelay})
	last()
	p.Kill()
	p.machine.SetLink(simtest.Link{})
	p.Start()
}
