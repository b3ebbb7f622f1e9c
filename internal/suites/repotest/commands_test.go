package repotest_test

import (
	"io/fs"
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

// runners has the lines of shell blocks that no step of .ci/run has word for word, with the places
// that run them.
var runners = map[string]string{
	`^(go tool )?raftctl `:                   "TestCommandsInCodeBlocks of internal/raftctl",
	`^deploy/|^examples/hashicorp/move-in`:   "internal/suites/proceduretest, and kubetest",
	`^go mod |^export |go run \. |^curl `:    "testService and TestTheStepsOfTheClusterGuide",
	`\./shop &$`:                             "TestTheStepsOfTheClusterGuide",
	`^go -C examples/chat run \. -id [123] `: ".ci/steps/readme",
	`^go run \./examples/remoting -id `:      "the test of examples/remoting",
	`go -C examples/bolt run `:               ".ci/steps/examples",
	`^go -C examples/hashicorp test -v$`:     ".ci/steps/examples",
	`^go -C cluster test .* -timeout 0`:      ".ci/steps/cluster, in their short form",
	`^RAFTACTORTEST_SEEDS=\S+ go test `:      "TestAFailureNamesTheCommandThatRepeatsItsFaults",
	`^RAFTACTOR_TLS_[A-Z]+=\S+$`:             "none: they are settings",
}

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

func TestCIRunsEachCommandOfTheGuides(t *testing.T) {
	var script []byte
	steps, _ := filepath.Glob(filepath.Join(root, ".ci/steps/*")) // the pattern is valid
	for _, step := range steps {
		text, err := os.ReadFile(step)
		if err != nil {
			t.Fatal(err)
		}
		script = append(script, text...)
	}
	guides, _ := fs.Glob(os.DirFS(root), "docs/*/*.md") // the pattern is valid
	for _, guide := range append(guides, "README.md") {
		for _, line := range shellLines(t, guide) {
			isRun := strings.Contains(string(script), "'"+line+"'")
			for pattern := range runners {
				isRun = isRun || regexp.MustCompile(pattern).MatchString(line)
			}
			if !isRun {
				t.Errorf("%s: no test runs %q: add it to .ci/steps", guide, line)
			}
		}
	}
}

// The guide's commands install the module cluster, and start three founders and a fourth process.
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
	for k := range 4 {
		select {
		case <-ready:
		case <-time.After(2 * time.Minute):
			t.Fatalf("%d of %d processes are ready, want 4", k, len(starts))
		}
	}
}
