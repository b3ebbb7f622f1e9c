package proceduretest_test

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/suites/proceduretest"
)

var (
	// anyScript matches a script for hosts or for Kubernetes, and has its fence's name and its text.
	anyScript = regexp.MustCompile("(?ms)^```sh (\\w+=\\S+)\n(.*?)^```$")
	// top matches the options, comments, one-line functions and declarations that begin a script.
	top         = regexp.MustCompile(`^(?:(?:set |#|\w+\(\) \{|\w+=\$\{\w+:[-?]).*\n)*`)
	declaration = regexp.MustCompile(`\$\{(\w+):?[-?]`)
	variableUse = regexp.MustCompile(`[^\\]\$\{?#?([a-z]\w*)`)
)

// scripts returns the text of all scripts of the manual, by the names of their fences.
func scripts(t *testing.T) map[string]string {
	pages, all := proceduretest.Pages(t), map[string]string{}
	files, _ := fs.Glob(pages, "*/*.md") // the pattern is valid
	for _, file := range files {
		text, err := fs.ReadFile(pages, file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range anyScript.FindAllStringSubmatch(string(text), -1) {
			all[found[1]] = found[2]
		}
	}
	return all
}

// switchesOf returns the variables that a script declares at its top, in order.
func switchesOf(script string) (names []string) {
	for _, found := range declaration.FindAllStringSubmatch(top.FindString(script), -1) {
		names = append(names, found[1])
	}
	slices.Sort(names)
	return names
}

func TestEachScriptDeclaresItsSwitchesAtItsTop(t *testing.T) {
	for name, script := range scripts(t) {
		switches := switchesOf(script)
		for _, late := range declaration.FindAllStringSubmatch(script, -1) {
			if !slices.Contains(switches, late[1]) {
				t.Errorf("%s: got a late default for %s, want it at the top", name, late[1])
			}
		}
		for _, use := range variableUse.FindAllStringSubmatchIndex(script, -1) {
			variable := script[use[2]:use[3]]
			assignment := regexp.MustCompile(`(^|\s)(` + variable + `=|for ` + variable + ` in )`)
			if !assignment.MatchString(script[:use[2]]) {
				t.Errorf("%s: got a use of %s, want its declaration at the top", name, variable)
			}
		}
	}
}

func TestTheScriptsForADeploymentHaveTheSameSwitches(t *testing.T) {
	const onHosts, onKubernetes = "backup compare except hosts snapshot", "compare except snapshot"
	all := scripts(t)
	for name, want := range map[string]string{
		"test=restart": onHosts, "test=upgrade": onHosts,
		"kubernetes=deploy": onKubernetes, "kubernetes=correct": onKubernetes,
	} {
		if got := strings.Join(switchesOf(all[name]), " "); got != want {
			t.Errorf("%s: got the switches %q, want %q", name, got, want)
		}
	}
}
