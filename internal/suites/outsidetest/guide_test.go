package outsidetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
)

var (
	fencedBlock  = regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```")
	testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	number       = regexp.MustCompile(`\d+`)
)

// A testingGuide has the blocks of docs/programming/testing.md, and those of the further mistakes
// that the page only describes.
type testingGuide struct {
	// files have the blocks of Go. One with a package clause begins a file.
	files []string
	// failures has the stated output of the tests with a mistake, by their names.
	failures map[string]string
	// corrections are the texts before and after each block of a diff.
	corrections []string
}

func readTestingGuide(t *testing.T) testingGuide {
	text, err := os.ReadFile("../../../docs/programming/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	mistakes, err := os.ReadFile("testdata/mistakes.md")
	if err != nil {
		t.Fatal(err)
	}
	g := testingGuide{failures: map[string]string{}}
	for _, block := range fencedBlock.FindAllStringSubmatch(string(text)+string(mistakes), -1) {
		switch language, content := block[1], block[2]; {
		case language == "go" && strings.HasPrefix(content, "package "):
			g.files = append(g.files, content)
		case language == "go":
			g.files[len(g.files)-1] += "\n" + content
		case language == "diff":
			sides := map[byte]string{}
			for line := range strings.Lines(content) {
				sides[line[0]] += line[1:]
			}
			g.corrections = append(g.corrections, sides['-'], sides['+'])
		case strings.HasPrefix(content, "--- FAIL: "):
			g.failures[strings.Fields(content)[2]] = content
		}
	}
	return g
}

// tests returns the names of all tests.
func (g testingGuide) tests() (names []string) {
	for _, f := range testFunction.FindAllStringSubmatch(strings.Join(g.files, ""), -1) {
		names = append(names, f[1])
	}
	return names
}

// compile builds the guide's tests in a module of its own, with or without the corrections.
func (g testingGuide) compile(t *testing.T, corrections ...string) (binary string) {
	dir := t.TempDir()
	for k, file := range g.files {
		file = strings.NewReplacer(corrections...).Replace(file)
		name := filepath.Join(dir, fmt.Sprintf("part%d_test.go", k+1))
		if err := os.WriteFile(name, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	inModule(t, dir, []string{"", "/cluster"}, "go", "test", "-mod=mod", "-c", "-ldflags=-w",
		"-o", "tests")
	return filepath.Join(dir, "tests")
}

// patternOf turns a stated output into a pattern. Its numbers are examples, "..." stands for any
// text, and other lines may come between its lines.
func patternOf(output string) *regexp.Regexp {
	pattern := number.ReplaceAllString(regexp.QuoteMeta(output), `\d+`)
	pattern = strings.NewReplacer(`\.\.\.`, ".*", "\n", ".*").Replace(pattern)
	return regexp.MustCompile("(?s)" + pattern)
}

func runTest(t *testing.T, binary, name string, flags ...string) (output string, err error) {
	cmd := exec.CommandContext(t.Context(), binary, append(flags, "-test.run=^"+name+"$")...)
	cmd.Env = append(os.Environ(), "RAFTACTORTEST_SEEDS=", "TMPDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// The tests with a mistake fail as the guide states, and all pass after the corrections. With -v,
// this test shows the real time of each.
func TestTheKitFindsTheMistakesOfTheGuide(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	g := readTestingGuide(t)
	if len(g.failures) == 0 {
		t.Fatal("the guide states no failure")
	}
	wrong, corrected := g.compile(t), g.compile(t, g.corrections...)
	usage, _ := exec.Command(wrong, "-help").CombinedOutput()
	for line := range strings.Lines(string(usage)) {
		if strings.HasPrefix(line, "  -") && !strings.HasPrefix(line, "  -test.") {
			t.Errorf("the kit has a flag, which could collide with one of the user's: %s", line)
		}
	}
	for name, want := range g.failures {
		if got, err := runTest(t, wrong, name); err == nil || !patternOf(want).MatchString(got) {
			t.Errorf("got %v and\n%s\nwant\n%s", err, got, want)
		}
	}
	for _, name := range g.tests() {
		got, err := runTest(t, corrected, name, "-test.v")
		verdict := regexp.MustCompile(`--- PASS: ` + name + ` .*`).FindString(got)
		if t.Log(verdict); err != nil || verdict == "" {
			t.Errorf("got %v after the corrections:\n%s", err, got)
		}
	}
}

func TestProgramsDoNotDependOnTheKit(t *testing.T) {
	for dir, packages := range map[string][]string{
		"../../..":         {".", "./actor", "./admin", "./persist", "./remote"},
		"../../../cluster": {"."},
	} {
		for _, name := range dependencies(t, dir, packages...) {
			isHarness := strings.HasPrefix(name, module) && strings.HasSuffix(name, "test")
			if isHarness || name == "testing" {
				t.Errorf("%s %v depend on %s", dir, packages, name)
			}
		}
	}
}

func dependencies(t *testing.T, dir string, packages ...string) []string {
	args := append([]string{"-C", dir, "list", "-deps"}, packages...)
	out, err := exec.Command("go", args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}
