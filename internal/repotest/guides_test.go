package repotest_test

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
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
	if testing.Short() {
		t.Skip("building a program takes seconds")
	}
	guides, err := fs.Glob(os.DirFS(root), "docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	programs := 0
	for _, guide := range append(guides, "README.md") {
		blocks := append(readBlocks(t, guide), block{}) // each program has a next block
		for i, b := range blocks {
			if !mainPackage.MatchString(b.text) {
				continue
			}
			programs++
			t.Run(fmt.Sprintf("%s:%d", filepath.Base(guide), b.line), func(t *testing.T) {
				t.Parallel()
				stated, next := statedOutput.FindStringSubmatch(b.after), blocks[i+1]
				switch {
				case stated != nil:
					testOutput(t, b.text, stated[1])
				case next.language == "text":
					testOutput(t, b.text, next.text)
				case strings.Contains(next.text, "RAFTACTOR_ID="):
					testService(t, b.text, next.text)
				default:
					t.Error("no output is stated: add \"It prints `...`\" or a block of text")
				}
			})
		}
	}
	if programs == 0 {
		t.Error("the guides have no program")
	}
}

func testOutput(t *testing.T, program, want string) {
	dir := writeProgram(t, program)
	binary := filepath.Join(dir, "program")
	build := exec.Command("go", "build", "-ldflags=-w", "-o", binary, filepath.Join(dir, "main.go"))
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	run := exec.CommandContext(ctx, binary)
	run.Dir, run.Stderr = dir, t.Output()
	got, err := run.Output()
	if err != nil || strings.TrimSpace(string(got)) != strings.TrimSpace(want) {
		t.Errorf("got the error %v and the output\n%s\nwant\n%s", err, got, want)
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
