//go:build linux

package main

import (
	"fmt"
	"slices"

	"example.com/raftactor"
)

// A scenario is a workload, and the verification of what a power cut leaves of it.
type scenario struct {
	name string
	// prepare runs before work, and no cut falls into it. It may be nil.
	prepare step
	// work runs once in each round, while the disk records. It makes at least one promise.
	work step
	// verify runs after each cut. It does what the manual tells an operator to do, if anything, and
	// checks the facts.
	verify step
	// restarts counts the further rounds, each of which starts from a cut.
	restarts int
}

// A step runs in a process of its own.
type step func(*program)

var scenarios = []scenario{
	{name: "found", work: foundAlone, verify: verifyAlone},
	{name: "groups", work: churnGroups, verify: verifyGroups, restarts: 2},
	{name: "trio", work: foundTrio, verify: verifyTrio},
	{name: "join", work: join, verify: verifyJoin},
	{name: "joined", prepare: join, work: restartJoined, verify: verifyWithoutFounder},
	{name: "backup", work: backUpTwice, verify: verifyBackups},
	{name: "restore", prepare: backUpOnce, work: restore, verify: verifyRestore},
	{name: "recover", prepare: stopTrio, work: recoverSurvivor, verify: verifyRecovery},
	{name: "salvage", prepare: corruptAll, work: salvage, verify: verifySalvage},
	{name: "repair", prepare: corruptOne, work: repair, verify: verifyRepair},
}

// withoutFsync is the control: it must lose acknowledged commands. Otherwise the disk keeps
// unsynced writes, or the verification is blind.
var withoutFsync = scenario{
	name: "control",
	// The store is founded with fsync, and does not grow afterwards. Otherwise it would notice the
	// loss itself, and refuse to open.
	work: func(p *program) {
		m := open("a", withSmallSegments())[0]
		p.propose(m, 12)
		disableFsync()
		p.propose(m, 6)
	},
	verify: verifyGroups,
}

func (s scenario) rounds() int { return 1 + s.restarts }

// selectScenarios returns the scenario with a name, or all for the empty name.
func selectScenarios(name string) []scenario {
	if name == "" {
		return scenarios
	}
	return []scenario{findScenario(name)}
}

func findScenario(name string) scenario {
	var names []string
	for _, s := range append(slices.Clone(scenarios), withoutFsync) {
		if s.name == name {
			return s
		}
		names = append(names, s.name)
	}
	fatalf("unknown scenario %q, want one of %v", name, names)
	return scenario{}
}

// The scenarios have up to three servers, with the numbers 1 to 3.

func dirOf(number int) string     { return fmt.Sprint(mountPoint, "/data", number) }
func addressOf(number int) string { return fmt.Sprint("127.0.0.1:", 7000+number) }

// founder returns one of three founders.
func founder(number int, dir string) server {
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addressOf(1), addressOf(2), addressOf(3))
	return newServer(raftactor.Options{Dir: dir, Address: addressOf(number), Founders: founders})
}

func founders() []server {
	return []server{founder(1, dirOf(1)), founder(2, dirOf(2)), founder(3, dirOf(3))}
}

// lone returns a server that bootstraps its groups alone.
func lone(dir string) server {
	return newServer(raftactor.Options{Dir: dir, Address: addressOf(1), Founders: "1=" + addressOf(1)})
}
