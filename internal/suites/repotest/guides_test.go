package repotest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
)

// A block is a fenced block of a guide.
type block struct {
	language, text string
	line           int
	after          string // the prose up to the next block
}

var (
	mainPackage  = regexp.MustCompile(`(?m)^\s*package main\b`)
	statedOutput = regexp.MustCompile("It\\s+prints\\s+`([^`]+)`")
)

// Each block with "package main" is built and run. It is followed by "It prints `...`", by a block
// of text with its output, or by the commands that start the service of testService.
func TestProgramsOfTheGuides(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	guides, err := fs.Glob(os.DirFS(root), "docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var checks []outputCheck
	for _, guide := range append(guides, "README.md") {
		blocks := append(readBlocks(t, guide), block{}) // each program has a next block
		for i, b := range blocks {
			name := fmt.Sprintf("%s:%d", filepath.Base(guide), b.line)
			switch stated := statedOutput.FindStringSubmatch(b.after); {
			case !mainPackage.MatchString(b.text):
			case stated != nil:
				checks = append(checks, outputCheck{name, b.text, stated[1]})
			case blocks[i+1].language == "text":
				checks = append(checks, outputCheck{name, b.text, blocks[i+1].text})
			case strings.Contains(leadingCommands(blocks[i+1:]), "RAFTACTOR_ID="):
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					testService(t, b.text, leadingCommands(blocks[i+1:]))
				})
			default:
				t.Errorf("%s: no output is stated: add \"It prints `...`\" or a block of text", name)
			}
		}
	}
	if len(checks) == 0 {
		t.Fatal("the guides have no program")
	}
	binary := buildAll(t, checks)
	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.run(t, binary)
		})
	}
}

// leadingCommands returns the text of the shell blocks before the first other block.
func leadingCommands(blocks []block) (commands string) {
	for _, b := range blocks {
		if b.language != "sh" {
			break
		}
		commands += b.text
	}
	return commands
}

// An outputCheck is a program of a guide with its stated output.
type outputCheck struct{ name, program, want string }

// buildAll returns one binary that runs the program whose name is in the variable GUIDE. Linking
// takes most of the time of a build.
func buildAll(t *testing.T, checks []outputCheck) (binary string) {
	dir, err := filepath.Abs("guides") // it exists only in the overlay
	if err != nil {
		t.Fatal(err)
	}
	overlay := map[string]string{}
	add := func(subdir, program string) {
		source := filepath.Join(writeProgram(t, program), "main.go")
		overlay[filepath.Join(dir, subdir, "main.go")] = source
	}
	var imports, mains string
	for i, c := range checks {
		name := fmt.Sprint("program", i)
		program := mainPackage.ReplaceAllString(c.program, "package "+name)
		add(name, fmt.Sprintf("//line %s\n%s\nvar Main = main\n", c.name, program))
		imports += fmt.Sprintf("import %q\n", module+"/internal/suites/repotest/guides/"+name)
		mains += fmt.Sprintf("%q: %s.Main,", c.name, name)
	}
	add(".", fmt.Sprintf("package main\nimport \"os\"\n%s"+
		"func main() { map[string]func(){%s}[os.Getenv(\"GUIDE\")]() }\n", imports, mains))
	text, _ := json.Marshal(map[string]map[string]string{"Replace": overlay})
	out := t.TempDir()
	file, binary := filepath.Join(out, "overlay.json"), filepath.Join(out, "guides")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-ldflags=-w", "-overlay", file, "-o", binary, dir)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return binary
}

func (c outputCheck) run(t *testing.T, binary string) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, binary)
	run.Dir, run.Stderr, run.Env = t.TempDir(), t.Output(), append(os.Environ(), "GUIDE="+c.name)
	got, err := run.Output()
	if err != nil || strings.TrimSpace(string(got)) != strings.TrimSpace(c.want) {
		t.Errorf("got the error %v and the output\n%s\nwant\n%s", err, got, c.want)
	}
}

// writeProgram returns a new directory with the program in main.go.
func writeProgram(t *testing.T, program string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func readBlocks(t *testing.T, guide string) (blocks []block) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, guide))
	if err != nil {
		t.Fatal(err)
	}
	isOpen := false
	for i, line := range strings.SplitAfter(string(text), "\n") {
		language, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && !isOpen:
			blocks, isOpen = append(blocks, block{language: language, line: i + 1}), true
		case isFence:
			isOpen = false
		case isOpen:
			blocks[len(blocks)-1].text += line
		case len(blocks) > 0:
			blocks[len(blocks)-1].after += line
		}
	}
	return blocks
}
