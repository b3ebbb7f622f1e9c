package raftactortest

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// faultsPerRun is the number of random faults in one seed's run. Deployments and the partitions of
	// leaveAllBehind are not counted.
	faultsPerRun = 10
	// calmMax limits the time between two faults. The next fault may begin before the processes
	// have recovered.
	calmMax = 2 * time.Second
	// canaryTime is the time for which a canary leads.
	canaryTime = 4 * time.Second
)

// A disturber causes the faults of one seed, one at a time. None of them may lose an acknowledged
// command, so a correct program passes with every seed.
type disturber[A any] struct {
	*Fleet[A]
	scenario Scenario[A]
	load     *workload[A]
	seed     uint64
	random   *rand.Rand
}

// run follows the schedule until its end, or until the test has failed.
//
// A fault can erase the evidence of an earlier fault before the check sees it: a restart clears a
// process's memory, and a restored snapshot replaces a member's state. The order of the phases
// therefore varies with the seed.
func (d *disturber[A]) run() {
	time.Sleep(time.Second) // let Work build a state before the first fault
	if d.seed%3 == 2 {
		d.leaveAllBehind()
		d.causeFaults()
		return
	}
	d.causeFaults()
	if len(d.processes) > 1 {
		d.journal.add("pause the work, so that the members compare their states")
		d.load.rest(comparisonTime)
	}
	d.leaveAllBehind()
}

// causeFaults causes each fault in a random order, with the steps of the upgrade between them.
// Requests fail meanwhile.
func (d *disturber[A]) causeFaults() {
	var upgrades []int // for each process, the number of faults before its upgrade
	if d.scenario.Upgrade != nil {
		for range d.processes {
			upgrades = append(upgrades, 1+d.random.IntN(faultsPerRun-1))
		}
		slices.Sort(upgrades)
	}
	faults := d.faults()
	order := d.random.Perm(faultsPerRun)
	d.delayReplies()
	d.journal.addFault("let some requests fail")
	d.fates.begin(d.seed)
	for count, number := range order {
		d.calm()
		if count == 1 && d.scenario.Canary {
			d.tryCanary(d.processes[d.random.IntN(len(d.processes))])
		}
		for k, after := range upgrades {
			if after == count {
				d.upgrade(d.processes[k], d.scenario.Upgrade, d.processes)
			}
		}
		d.stopIfFailed()
		d.disturb(faults[number%len(faults)])
	}
	d.calm() // let requests also fail in the process that started last
	d.AwaitReady()
	time.Sleep(calmMax)
	d.stopIfFailed()
	d.fates.end()
	d.journal.add("let no more requests fail")
}

// tryCanary deploys the new program to one process, and rolls it back. The old program then has to
// read the canary's commands, its snapshots and the states of its grains.
func (d *disturber[A]) tryCanary(p *Process[A]) {
	d.AwaitReady()
	d.journal.add("make %v a canary", p)
	d.deploy(p, d.scenario.Upgrade)
	p.current().interceptor.lead()
	time.Sleep(canaryTime)
	d.stopIfFailed()
	p.compact()
	d.journal.add("roll %v back", p)
	d.deploy(p, d.scenario.Program)
	time.Sleep(calmMax)
}

// calm lets the time between two faults pass.
func (d *disturber[A]) calm() {
	for _, p := range d.processes {
		p.App() // waits for the start, which may need a quorum
	}
	d.pause(calmMax)
}

func (d *disturber[A]) pause(limit time.Duration) { time.Sleep(durationBelow(d.random, limit)) }

// stopIfFailed ends the test if it has failed. It is called before each fault, because a restart
// would hide the failure of a member.
func (d *disturber[A]) stopIfFailed() {
	if !d.checkProcesses() || d.t.Failed() {
		d.t.FailNow()
	}
}
