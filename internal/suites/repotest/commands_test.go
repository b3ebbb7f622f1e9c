package repotest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
)

// shellLines returns the lines of the shell blocks of a guide, without comments.
func shellLines(t *testing.T, guide string) (lines []string) {
	for _, b := range readBlocks(t, guide) {
		for line := range strings.Lines(b.text) {
			if line, _, _ = strings.Cut(line, " #"); b.language == "sh" {
				lines = append(lines, strings.TrimSpace(line))
			}
		}
	}
	return lines
}

// The guide's commands install the module cluster, and start its processes.
func TestTheStepsOfTheClusterGuide(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	t.Parallel()
	program, err := os.ReadFile("testdata/shop/main.go")
	if err != nil {
		t.Fatal(err)
	}
	clone, _ := filepath.Abs(root) // the file above was found from this directory
	text := strings.Join(shellLines(t, "docs/grains/cluster.md"), "\n")
	text = strings.ReplaceAll(text, "../raftactor", clone)
	for _, address := range regexp.MustCompile(`localhost:\d+`).FindAllString(text, -1) {
		text = strings.ReplaceAll(text, address, proxytest.FreeAddress(t))
	}
	lines := func(pattern string) []string {
		return regexp.MustCompile(`(?m)^`+pattern+`$`).FindAllString(text, -1)
	}
	dir := writeProgram(t, string(program))
	bash := func(lines ...string) *exec.Cmd {
		command := exec.Command("bash", "-ec", strings.Join(lines, "\n"))
		command.Dir = dir
		return command
	}
	install := strings.Join(lines(`go mod edit .*`), "\n")
	build := bash("go mod init shop", install, "go mod tidy", "go build -ldflags=-w")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	starts := lines(`.* \./shop &`)
	if len(starts) == 0 {
		t.Fatal("the guide starts no process")
	}
	ready := make(chan struct{}, len(starts))
	for _, start := range starts {
		start = strings.Replace(start, "./shop &", "exec ./shop", 1)
		process := bash(append(lines(`export .*`), start)...)
		process.Stdout = proctest.Lines(func(line string) {
			if line == "ready" {
				ready <- struct{}{}
			}
		})
		proctest.Start(t, start, process)
	}
	for k := range starts {
		select {
		case <-ready:
		case <-time.After(2 * time.Minute):
			t.Fatalf("%d of %d processes are ready", k, len(starts))
		}
	}
}
