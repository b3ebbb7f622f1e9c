//go:build linux

// Command guest is the only program of the emulated guest.
//
// As the first process, it runs the scenarios and cuts the power (runner.go). It starts itself
// again for each step of a scenario (step.go), and only those processes use the product
// (program.go). scenarios.go lists the scenarios.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"

	"example.com/raftactor/internal/suites/powertest/control"
)

func main() {
	debug.SetGCPercent(400) // collections are slow in an emulated processor
	switch job, isStep := os.LookupEnv(jobVariable); {
	case isStep:
		runStep(job)
	case os.Getpid() == 1:
		runInit()
	default:
		fatalf("this program overwrites disks, so it runs only in the guest of .ci/power")
	}
}

func runInit() {
	var r runner
	flag.StringVar(&r.fileSystem, "fs", "ext4", "the `type` of the disk's file system")
	flag.IntVar(&r.sectorBytes, "sector", 512, "the disk's sector size in `bytes`")
	cuts := flag.Int("cuts", 100, "the `number` of cuts, without those of the control")
	seed := flag.Uint64("seed", 1, "the `number` that chooses the cuts")
	only := flag.String("only", "", "the `name` of the only scenario to run")
	flag.Parse()

	boot()
	r.disk, r.random = openControl(), rand.New(rand.NewPCG(*seed, 0))
	if r.runAll(selectScenarios(*only), *cuts) {
		check(r.disk.Do(control.Pass))
	}
	shutDown()
}

// fatalf ends the process with a message. A step then fails, and so does the whole guest if this is
// its first process.
func fatalf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", args...)
	if os.Getpid() == 1 {
		shutDown()
	}
	os.Exit(exitFailed)
}

// check ends the process after an error, and prints the caller's stack.
func check(err error) {
	if err != nil {
		fatalf("%v\n%s", err, debug.Stack())
	}
}

// must is check for a call with a result.
func must[T any](result T, err error) T {
	check(err)
	return result
}
