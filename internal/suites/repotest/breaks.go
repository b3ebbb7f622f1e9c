package repotest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// breaksFile lists the accepted breaks. The path is relative to the checkout.
const breaksFile = ".ci/breaks"

// A Scope is an interface in which a break can be accepted. Protobuf has no scope, because stored
// data contains its messages.
type Scope string

// The scopes. Each has one test that calls [ExpectAccepted].
const (
	Go        Scope = "go"         // the exported names of the root module
	GoCluster Scope = "go-cluster" // the exported names of the module cluster
	Raftctl   Scope = "raftctl"    // commands, flags and variables
	Admin     Scope = "admin"      // routes and JSON names
)

var scopes = []Scope{Go, GoCluster, Raftctl, Admin}

// An acceptance is an entry in the list of accepted breaks.
type acceptance struct {
	line    int
	scope   Scope
	pattern string
}

// ExpectAccepted fails the test unless .ci/breaks accepts exactly the given breaks in a scope.
func ExpectAccepted(t *testing.T, scope Scope, breaks []string) {
	t.Helper()
	list, err := readBreaksFile()
	if err != nil {
		t.Fatal(err)
	}
	if err := checkBreaks(list, scope, breaks); err != nil {
		t.Error(err)
	}
}

// readBreaksFile searches the working directory and its parents.
func readBreaksFile() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		text, err := os.ReadFile(filepath.Join(dir, breaksFile))
		if !errors.Is(err, os.ErrNotExist) {
			return string(text), err
		}
	}
	return "", fmt.Errorf("found no %s above the working directory", breaksFile)
}

// checkBreaks reports each break that the list does not accept, and each of the scope's entries
// that matches no break.
func checkBreaks(list string, scope Scope, breaks []string) error {
	entries, err := parseBreaks(list)
	if err != nil {
		return err
	}
	var errs []error
	unaccepted := slices.Clone(breaks)
	for _, entry := range entries {
		if entry.scope != scope {
			continue
		}
		matches := compileWildcards(entry.pattern).MatchString
		if !slices.ContainsFunc(breaks, matches) {
			errs = append(errs, fmt.Errorf("%s:%d: %q matches no break: delete the line",
				breaksFile, entry.line, entry.pattern))
		}
		unaccepted = slices.DeleteFunc(unaccepted, matches)
	}
	if len(unaccepted) > 0 {
		prefix := "\n" + string(scope) + ": "
		errs = append(errs, fmt.Errorf(
			"released, but changed or removed: restore each name, or add its line to %s:%s",
			breaksFile, prefix+strings.Join(unaccepted, prefix)))
	}
	return errors.Join(errs...)
}

func parseBreaks(list string) (entries []acceptance, _ error) {
	for k, line := range strings.Split(list, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		scope, pattern, hasScope := strings.Cut(line, ": ")
		if !hasScope || !slices.Contains(scopes, Scope(scope)) {
			return nil, fmt.Errorf("%s:%d: got %q, want SCOPE: BREAK with a scope among %v",
				breaksFile, k+1, line, scopes)
		}
		entries = append(entries, acceptance{k + 1, Scope(scope), pattern})
	}
	return entries, nil
}

// compileWildcards lets each star match any text. The star of a receiver is literal, or else a line
// for a method of (*Store) would also accept that method of (*MemoryStore).
func compileWildcards(pattern string) *regexp.Regexp {
	wildcards := strings.NewReplacer(`\(\*`, `\(\*`, `\*`, `.*`)
	return regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(pattern)) + "$")
}
