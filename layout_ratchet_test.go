package raftactor_test

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// A shape is what a reader of a package has to cope with.
type shape struct {
	// files is the number of production files. knot is the size of the largest set of files that
	// all depend on each other.
	files, knot int
	// longLines is the number of lines with more than 100 columns, with those of packages below.
	longLines int
}

// shapes are limits that may only fall: if a package gets better, lower its limits. The aim is 20
// files, a knot of 15, and no long lines. The package node may have more files: it is one state
// machine, whose files are the chapters of the dissertation.
var shapes = map[string]shape{
	"actor":                {files: 20, knot: 11},
	"mailbox":              {files: 6, knot: 3},
	"node":                 {files: 29, knot: 12},
	"persist":              {files: 18, knot: 7},
	"remote":               {files: 7, knot: 3},
	"remote/internal/link": {files: 12, knot: 9},
	"timer":                {files: 4, knot: 1},
}

const lineColumnsMax = 100

// TestShapesOnlyImprove measures the packages again.
func TestShapesOnlyImprove(t *testing.T) {
	files, long := map[string]int{}, map[string]int{}
	for _, s := range readTree(t) {
		if !s.isTest() && !s.isHarness() && !s.generated() {
			files[s.dir()]++
			long[s.top()] += longLines(t, s.path)
		}
	}
	exports := exportData(t)
	for dir, limit := range shapes {
		got := shape{files[dir], largestKnot(t, dir, exports), long[dir]}
		if got != limit {
			t.Errorf("%s has %+v, want %+v: if no number is higher, change the table", dir, got, limit)
		}
	}
}

// stilted matches constructions that read like a translation. Brackets keep it from matching itself.
var stilted = regexp.MustCompile(`(?i)tells[ ]whether|\b(no|some)body\b|\bwho[e]ver\b|\bis[ ]told\b|` +
	`lets? go[ ]of|takes?[ ]note|on (its|their) way|\bwhat (is|was) `)

func TestWordsArePlain(t *testing.T) {
	must(t, filepath.WalkDir(".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".go", ".md", ".proto"}, filepath.Ext(name)) {
			return err
		}
		text, err := os.ReadFile(name)
		for _, words := range stilted.FindAll(text, -1) {
			t.Errorf("%s has %q: name the subject, and use a plain verb", name, words)
		}
		return err
	}))
}

func longLines(t *testing.T, file string) (count int) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		line = strings.ReplaceAll(strings.TrimSuffix(line, "\n"), "\t", "    ")
		if utf8.RuneCountInString(line) > lineColumnsMax {
			count++
		}
	}
	return count
}

// exportData returns the files with the types of all packages that this module imports.
func exportData(t *testing.T) map[string]string {
	t.Helper()
	out, err := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[name] = file
	}
	return exports
}

// largestKnot returns the size of the largest set of files of which each depends on all others.
func largestKnot(t *testing.T, dir string, exports map[string]string) int {
	t.Helper()
	fset := token.NewFileSet()
	found, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	var files []*ast.File
	for _, name := range found.GoFiles {
		file, err := parser.ParseFile(fset, path.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	lookup := func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) }
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", lookup)}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	checked, err := config.Check(path.Join(modulePath, dir), fset, files, info)
	if err != nil {
		t.Fatal(err)
	}
	uses := map[string]map[string]bool{} // files by the files that use them
	for name, object := range info.Uses {
		if object.Pkg() == checked {
			from, to := fset.Position(name.Pos()).Filename, fset.Position(object.Pos()).Filename
			if strings.HasSuffix(from, ".pb.go") || strings.HasSuffix(to, ".pb.go") {
				continue
			}
			if uses[from] == nil {
				uses[from] = map[string]bool{}
			}
			uses[from][to] = true
		}
	}
	largest := 0
	for file := range uses {
		knot := 0
		for other := range reachable(uses, file) {
			if reachable(uses, other)[file] {
				knot++
			}
		}
		largest = max(largest, knot)
	}
	return largest
}

// reachable returns the files on which a file depends, directly or through others.
func reachable(uses map[string]map[string]bool, file string) map[string]bool {
	found, open := map[string]bool{}, []string{file}
	for len(open) > 0 {
		last := open[len(open)-1]
		open = open[:len(open)-1]
		for next := range uses[last] {
			if !found[next] {
				found[next] = true
				open = append(open, next)
			}
		}
	}
	return found
}
