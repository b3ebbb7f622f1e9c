// Package stracetest checks the system calls with which a test changes and syncs files. The
// simulation cuts the power only for a store, so it cannot show that any other file is synced.
package stracetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// tracedVariable has the directory of a test that runs under strace.
const tracedVariable = "STRACETEST_DIR"

// Expect runs the test again under strace, where it calls change with a new directory. want lists
// calls with their paths below that directory, in order, such as "write /a, fsync /a, fsync /".
// Other calls may come between them. Without a working strace, Expect skips the test.
func Expect(t *testing.T, change func(t *testing.T, dir string), want string) {
	t.Helper()
	if dir := os.Getenv(tracedVariable); dir != "" {
		change(t, dir)
		return
	}
	calls, missing := traceCalls(t), strings.Split(want, ", ")
	for _, call := range calls {
		if len(missing) > 0 && call == missing[0] {
			missing = missing[1:]
		}
	}
	if len(missing) > 0 {
		t.Errorf("got no %q in\n%s\nwant %s", missing[0], strings.Join(calls, "\n"), want)
	}
}

// traceCalls runs a test again under strace, and returns its changes and syncs in a new directory.
func traceCalls(t *testing.T) (calls []string) {
	if out, err := exec.Command("strace", "true").CombinedOutput(); err != nil {
		t.Skipf("strace does not work: %v: %.200s", err, out)
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "trace")
	cmd := exec.Command("strace", "-f", "-y", "-o", log,
		"-e", "trace=/^(write|fsync|unlinkat|mkdirat|renameat2?)$",
		os.Args[0], "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	cmd.Env = append(os.Environ(), tracedVariable+"="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("under strace: %v\n%s", err, out)
	}
	trace, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	call := regexp.MustCompile(`(?m)^\d+ +([a-z]+)2?\(.*?` + regexp.QuoteMeta(dir) + `/?([^">]*)`)
	for _, match := range call.FindAllStringSubmatch(string(trace), -1) {
		calls = append(calls, fmt.Sprintf("%s /%s", match[1], match[2]))
	}
	return calls
}
