//go:build linux

package main

import "example.com/raftactor/internal/suites/powertest/ledger"

const (
	recovering ledger.Operation = "recover"
	salvaging  ledger.Operation = "recover --into"

	salvagedDir = mountPoint + "/salvaged"
)

// stopTrio leaves three stopped founders of two groups. Each has all acknowledged commands.
func stopTrio(p *program) {
	servers := founders()
	var all []member
	for _, group := range twoGroups {
		members := open(group, servers...)
		p.write(members)
		all = append(all, members...)
	}
	for _, m := range all {
		must(p.read(m))
	}
	for _, m := range all {
		check(m.Close(p.ctx))
	}
}

// recoverSurvivor continues with the first founder, as if the others were lost for good.
func recoverSurvivor(p *program) { p.perform(recovering, recoverInPlace) }

func verifyRecovery(p *program) {
	if !p.hasFinished(recovering) {
		check(recoverInPlace())
	}
	verifyTwoGroups(p, founder(1, dirOf(1)))
}

// corruptAll corrupts a different command in each log, so that a salvage loses none.
func corruptAll(p *program) {
	stopTrio(p)
	for number := 1; number <= 3; number++ {
		corrupt(dirOf(number), commandsBeforeSnapshot+number)
	}
}

func salvage(p *program) { p.perform(salvaging, recoverIntoNewDir) }

func verifySalvage(p *program) {
	if !p.hasFinished(salvaging) {
		repeatInto(salvagedDir, recoverIntoNewDir)
	}
	verifyTwoGroups(p, founder(1, salvagedDir))
}

func recoverInPlace() error { return ctl("recover", "--all", dirOf(1), "--yes", "--insecure") }

func recoverIntoNewDir() error {
	return ctl("recover", "--all", dirOf(1), dirOf(2), dirOf(3), "--into", salvagedDir,
		"--yes", "--insecure")
}
