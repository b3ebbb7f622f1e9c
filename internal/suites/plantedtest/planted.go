// Package plantedtest shows which bugs the test kit finds. Each of its test files is a small
// program on the public API, with a typical bug and with a correct twin. The programs with grains
// are in cluster/internal/plantedtest. To add a bug, add a file with a test that calls [Try].
//
//	go test ./internal/suites/plantedtest -all                        # the kit finds the bugs
//	go test ./internal/suites/plantedtest -v -run TestStaleRead       # with its report
//	go test ./internal/suites/plantedtest -all -twins 100 -timeout 0  # no twin fails
package plantedtest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/replaytest"
	"example.com/raftactor/raftactortest"
)

const (
	// guideSeeds is the number of seeds in docs/programming/testing.md.
	guideSeeds = 3
	// childVariable is set in the process that runs a bug.
	childVariable = "PLANTEDTEST_CHILD"
)

var (
	twinSeeds = flag.Int("twins", 0, "the number of seeds for the correct twin of each planted bug")
	bugSeeds  = flag.String("bugs", "", `other seeds for the planted bugs, such as "4-6"`)
)

// Try fails unless Explore finds the bug of a program, with an output that matches the pattern
// symptom. With the flag -twins, the program without the bug must also pass.
func Try[A any](
	t *testing.T, symptom string,
	scenario func(t *testing.T, hasBug bool) raftactortest.Scenario[A],
) {
	t.Helper()
	TryUpTo(t, 1, symptom, scenario)
}

// TryUpTo is [Try] with several runs of the same seeds. It is for a bug that depends on the order
// of goroutines, which a seed does not fix under go test. Under raftreplay, there is one run.
func TryUpTo[A any](
	t *testing.T, runs int, symptom string,
	scenario func(t *testing.T, hasBug bool) raftactortest.Scenario[A],
) {
	t.Helper()
	if os.Getenv(childVariable) != "" {
		explore(t, guideSeeds, scenario, true)
		return
	}
	t.Parallel()
	test := t.Name()
	t.Run("bug", func(t *testing.T) { expectFailure(t, test, runs, regexp.MustCompile(symptom)) })
	if *twinSeeds > 0 {
		t.Run("twin", func(t *testing.T) { explore(t, *twinSeeds, scenario, false) })
	}
}

// Miss is [Try] for a kind of bug that docs/programming/testing.md lists as beyond the kit. It runs
// only with the flag -twins, and fails if the twin does, or if the kit finds the bug after all.
func Miss[A any](t *testing.T, scenario func(t *testing.T, hasBug bool) raftactortest.Scenario[A]) {
	t.Helper()
	if *twinSeeds == 0 {
		t.Skip("the kit does not find this bug; -twins runs it")
	}
	t.Parallel()
	t.Run("missed", func(t *testing.T) { explore(t, guideSeeds, scenario, true) })
	t.Run("twin", func(t *testing.T) { explore(t, *twinSeeds, scenario, false) })
}

func explore[A any](
	t *testing.T, seeds int, scenario func(*testing.T, bool) raftactortest.Scenario[A], hasBug bool,
) {
	raftactortest.Explore(t, seeds, func(t *testing.T) raftactortest.Scenario[A] {
		return scenario(t, hasBug)
	})
}

// expectFailure runs a test in a child process, and logs the kit's report.
func expectFailure(t *testing.T, test string, runs int, symptom *regexp.Regexp) {
	output, err := runChild(t, test)
	if replaytest.Seed() != 0 {
		fmt.Printf("%s", output) // raftreplay needs the child's schedules for the fingerprint
	} else {
		for run := 1; err == nil && run < runs; run++ {
			t.Logf("run %d has not found the bug", run)
			output, err = runChild(t, test)
		}
		t.Logf("%s", output)
	}
	switch {
	case err == nil:
		t.Error("the kit has not found the bug")
	case !symptom.Match(output), strings.Contains(string(output), "DATA RACE"):
		t.Errorf("got another failure (%v), want %s", err, symptom)
	}
}

func runChild(t *testing.T, test string) ([]byte, error) {
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test+"$",
		"-test.timeout=5m")
	child.Env = append(os.Environ(), childVariable+"=1", "RAFTACTORTEST_SEEDS="+*bugSeeds,
		"TMPDIR="+t.TempDir())
	return child.CombinedOutput()
}
