package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
)

const shop = "testdata/shop"

func TestEachSeedAndOrderHasOneScheduleOfItsOwn(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	supportedToolchain(t)
	output := expect(t, 0, "-run", "Chance", "-seed", "1-2", "-order", "1-2", "-count", "4", shop)
	if all := fingerprints(output); len(all) != 16 || len(slices.Compact(all)) != 4 {
		t.Errorf("got:\n%swant 16 runs with 4 fingerprints", output)
	}
}

func TestTheReportOfARun(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	supportedToolchain(t)
	for name, c := range map[string]struct {
		args string
		code int
		want string
	}{
		"it strays":   {"-run ProcessID -count 2", 1, `the runs differ.*\nto repeat it: `},
		"it crashes":  {"-run Crash", 1, `(?s)panic: planted.*FAIL .* fingerprint [0-9a-f]{12}`},
		"no bubble":   {"-run Seed -seed 7 -order 3 -v", 0, `(?s)those of 7\n.*fingerprint none`},
		"its turns":   {"-run ProcessID -turns", 0, `turn 1 at \d+, one of 1: `},
		"a time ends": {"-run Seed -seed 1-1000000000 -for 1s", 0, `ok +TestTheSeed, seed 1,`},
		"no test":     {"-run Nothing", 2, `no test in testdata/shop matches`},
	} {
		t.Run(name, func(t *testing.T) {
			got := expect(t, c.code, append(strings.Fields(c.args), shop)...)
			if !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("got:\n%swant %s", got, c.want)
			}
		})
	}
}

// This is the round of internal/suites/README.md, in a module outside of the checkout.
func TestARareFailureIsFoundRepeatedAndFixed(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	supportedToolchain(t)
	program := readFile(t, shop+"/shop_test.go")
	enterNewModule(t)
	writeFile(t, "shop_test.go", program)

	found := expect(t, 1, "-seed", "1-5000")
	last := regexp.MustCompile(`FAIL .* fingerprint (\w+) .*\nto repeat it: (.*)\n$`)
	failure := last.FindStringSubmatch(found)
	if failure == nil {
		t.Fatalf("got:\n%swant a failure and its line at the end", found)
	}
	fingerprint, line := failure[1], failure[2]

	const opening = `t.Log("the shop opens")`
	writeFile(t, "shop_test.go", strings.Replace(program, opening,
		opening+`; t.Log("more logs:", map[int]int{1: 2, 3: 4})`, 1))
	repeated, err := shell(t, line+" -v -count 20")
	if err == nil || strings.Count(repeated, "the shelf is empty") != 20 ||
		!strings.Contains(repeated, "more logs") ||
		!slices.Equal(fingerprints(repeated), slices.Repeat([]string{fingerprint}, 20)) {
		t.Fatalf("got:\n%swant 20 failures with the fingerprint %s", repeated, fingerprint)
	}

	writeFile(t, "shop_test.go", strings.Replace(program, opening, "delivery.Wait(); "+opening, 1))
	if output, err := shell(t, line); err != nil {
		t.Errorf("after the fix, got %v:\n%s", err, output)
	}
}

// enterNewModule changes to the directory of a module that requires this one.
func enterNewModule(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	writeFile(t, "go.mod", fmt.Sprintf("module shop\ngo 1.27.0\n"+
		"require example.com/raftactor v0.0.0\nreplace example.com/raftactor => %q\n", root))
}

func shell(t *testing.T, line string) (string, error) {
	output, err := exec.CommandContext(t.Context(), "sh", "-c", line).CombinedOutput()
	return string(output), err
}

func raftreplay(t *testing.T, args ...string) (code int, output string) {
	var out strings.Builder
	code = run(t.Context(), args, &out, &out)
	return code, out.String()
}

func expect(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, output := raftreplay(t, args...)
	if code != want {
		t.Fatalf("%v: got the exit code %d, want %d:\n%s", args, code, want, output)
	}
	return output
}

// fingerprints returns those of all runs, sorted.
func fingerprints(output string) (all []string) {
	pattern := regexp.MustCompile(`fingerprint (\w+)`)
	for _, match := range pattern.FindAllStringSubmatch(output, -1) {
		all = append(all, match[1])
	}
	slices.Sort(all)
	return all
}
