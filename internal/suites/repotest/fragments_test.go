package repotest_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// fragmentPages are the pages whose fragments of Go come from examples.
var fragmentPages = []string{
	"README.md", "docs/start/*.md", "docs/programming/*.md", "docs/reference/tracing.md",
	"docs/reference/streams.md", "docs/operating/remoting.md",
}

// compiledAsAWhole is the page whose blocks package outsidetest joins and runs.
const compiledAsAWhole = "docs/programming/testing.md"

// A block of Go that is not a whole program is an excerpt of an Example, or of a program in the
// directory examples. So it compiles, and this test needs no build. Indentation and empty lines may
// differ, and a line "..." stands for any lines.
func TestFragmentsOfTheGuidesAreExcerptsOfExamples(t *testing.T) {
	var examples []string
	for _, file := range filesWith(t, ".go") {
		if strings.HasPrefix(path.Base(file), "example_") || strings.HasPrefix(file, "examples/") {
			examples = append(examples, withoutLayout(readFile(t, file)))
		}
	}
	for _, pattern := range fragmentPages {
		pages, _ := fs.Glob(os.DirFS(root), pattern) // the patterns are valid
		for _, page := range pages {
			if page == compiledAsAWhole {
				continue
			}
			for _, b := range readBlocks(t, page) {
				if b.language != "go" || mainPackage.MatchString(b.text) {
					continue
				}
				if !slices.ContainsFunc(examples, excerptPattern(b.text).MatchString) {
					t.Errorf("%s:%d: no example contains this fragment", page, b.line)
				}
			}
		}
	}
}

// withoutLayout returns the lines of code that are not empty, without indentation. Each stands
// between two line feeds.
func withoutLayout(code string) string {
	var lines strings.Builder
	for line := range strings.Lines(code) {
		if line = strings.TrimSpace(line); line != "" {
			lines.WriteString("\n" + line)
		}
	}
	return lines.String() + "\n"
}

func excerptPattern(fragment string) *regexp.Regexp {
	pattern := regexp.QuoteMeta(withoutLayout(fragment))
	return regexp.MustCompile(strings.ReplaceAll(pattern, "\n"+`\.\.\.`+"\n", "\n(?:.*\n)*?"))
}

func TestAFragmentMustMatchItsExample(t *testing.T) {
	example := withoutLayout("func f() {\n\ta()\n\n\tb()\n\tc()\n}\n")
	for fragment, want := range map[string]bool{
		"a()\nb()\n":      true,
		"a()\n...\nc()\n": true,
		"a()\nc()\n":      false,
		"c()\n...\na()\n": false,
		"f()\n":           false,
	} {
		if got := excerptPattern(fragment).MatchString(example); got != want {
			t.Errorf("%q: got %t, want %t", fragment, got, want)
		}
	}
}
