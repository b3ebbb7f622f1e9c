package proctest

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

const aloneVariable = "PROCTEST_ALONE"

// IsAlone reports whether a test or subtest has the process to itself. If not, it runs the test in
// a new process with further variables, such as "TZ=UTC", in parallel with other tests:
//
//	if !proctest.IsAlone(t) {
//		return
//	}
func IsAlone(t *testing.T, variables ...string) bool {
	t.Helper()
	if os.Getenv(aloneVariable) == t.Name() {
		return true
	}
	t.Parallel()
	exactly := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := testBinary(t, "-test.run="+exactly, "-test.v", "-test.timeout=2m")
	if all := flag.Lookup("all"); all != nil { // of package sampletest
		cmd.Args = append(cmd.Args, "-all="+all.Value.String())
	}
	cmd.Env = append(append(cmd.Env, variables...), aloneVariable+"="+t.Name())
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" ") {
		t.Errorf("in its own process: %v\n%s", err, out)
	}
	return false
}

// testBinary returns a command for the running program. A data race ends it at once.
func testBinary(t T, args ...string) *exec.Cmd {
	t.Helper()
	program, err := os.Executable()
	check(t, err)
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "GORACE=halt_on_error=1 atexit_sleep_ms=0")
	return cmd
}
