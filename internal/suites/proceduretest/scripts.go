package proceduretest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	exampleLine = regexp.MustCompile(`(?m)^# Example: .*$`)
	assignment  = regexp.MustCompile(`\w+=('[^']*'|\S+)`)
)

// Root returns the directory of the checkout.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, missing := os.Stat(filepath.Join(dir, "docs/operating")); missing == nil {
			return dir
		}
	}
	t.Fatalf("found no checkout above the working directory: %v", err)
	return ""
}

// A Script is the path of a shipped script.
type Script string

// Scripts returns the scripts in a directory of deploy, by name.
func Scripts(t testing.TB, dir string) map[string]Script {
	t.Helper()
	dir = filepath.Join(Root(t), "deploy", dir)
	entries, err := os.ReadDir(dir)
	must(t, err)
	scripts := map[string]Script{}
	for _, entry := range entries {
		isOther := slices.Contains([]string{".sh", ".md", ".yaml"}, filepath.Ext(entry.Name()))
		if !entry.IsDir() && !isOther {
			scripts[entry.Name()] = Script(filepath.Join(dir, entry.Name()))
		}
	}
	return scripts
}

// HostScripts returns the scripts that run in a site, by name.
func HostScripts(t testing.TB) map[string]Script {
	t.Helper()
	scripts := Scripts(t, "hosts")
	scripts["move-in"] = Script(filepath.Join(Root(t), "examples/hashicorp/move-in"))
	return scripts
}

// Text returns the code of the script.
func (s Script) Text(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(string(s))
	must(t, err)
	return string(text)
}

// Example returns the variables of the example in the script's help, such as "new=db4".
func (s Script) Example(t testing.TB) []string {
	t.Helper()
	variables := assignment.FindAllString(exampleLine.FindString(s.Text(t)), -1)
	for k, variable := range variables {
		variables[k] = strings.ReplaceAll(variable, "'", "")
	}
	return variables
}
