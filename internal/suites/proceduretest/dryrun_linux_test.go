package proceduretest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

// printingTools replace the commands that reach a host or a group. Each host has the operator's
// env, and no data.
var printingTools = map[string]string{
	"raftctl": `printf '%s\n' "raftctl$(printf ' <%s>' "$@")" >>calls`,
	"kubectl": `printf '%s\n' "kubectl $*" >>calls`,
	"ssh": `printf '%s\n' "ssh $1" >>calls
		case $2 in cat*) cat env ;; *'tar -x'*) cat >/dev/null ;; esac`,
}

// A desk is an operator's directory, in which the scripts have BusyBox and printingTools.
type desk struct {
	*testing.T
	dir, tools string
}

func newDesk(t *testing.T) desk {
	if sampletest.IsQuick() && !*every { // fail even on a host that has BusyBox
		t.Fatal("README's command must pass without BusyBox: begin with sampletest.SkipIfQuick")
	}
	d := desk{t, t.TempDir(), proceduretest.BusyBox(t)}
	for name, code := range printingTools {
		d.write(filepath.Join(d.tools, name), "#!/bin/sh\n"+code+"\n")
	}
	for _, file := range []string{
		"certs/ca.crt", "certs/admin.crt", "certs/admin.key", "monday/a", "app",
	} {
		d.write(filepath.Join(d.dir, file), "")
	}
	for _, host := range proceduretest.Hosts {
		d.write(filepath.Join(d.dir, "certs", host+".crt"), "")
		d.write(filepath.Join(d.dir, "certs", host+".key"), "")
	}
	d.put("env", plainEnv)
	return d
}

func (d desk) write(file, text string) {
	d.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		d.Fatal(err)
	}
	_ = os.Remove(file) // a tool is a link, through which the write would replace BusyBox itself
	if err := os.WriteFile(file, []byte(text), 0o700); err != nil {
		d.Fatal(err)
	}
}

func (d desk) put(name, text string) { d.write(filepath.Join(d.dir, name), text) }

func (d desk) get(name string) string {
	d.Helper()
	text, err := os.ReadFile(filepath.Join(d.dir, name))
	if err != nil {
		d.Fatal(err)
	}
	return string(text)
}

// An outcome is the result of a dry run.
type outcome struct {
	code int
	out  string
	// calls has a line for each call of one of the printingTools. The lines are sorted, because the
	// commands of a pipe run in any order.
	calls string
}

// run runs a script with some arguments.
func (d desk) run(script proceduretest.Script, arguments ...string) outcome {
	d.Helper()
	return d.runWith(nil, script, arguments...)
}

// runWith is run with further variables in the environment.
func (d desk) runWith(env []string, script proceduretest.Script, arguments ...string) outcome {
	d.Helper()
	d.put("calls", "")
	cmd := exec.Command(string(script), arguments...)
	cmd.Dir, cmd.Env = d.dir, append(env, "PATH="+d.tools)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		d.Fatal(err)
	}
	calls := slices.Sorted(strings.Lines(d.get("calls")))
	return outcome{cmd.ProcessState.ExitCode(), string(out), strings.Join(calls, "")}
}

// runExample runs a script for hosts with the example of its help, and further arguments.
func (d desk) runExample(name string, arguments ...string) outcome {
	d.Helper()
	script := proceduretest.HostScripts(d)[name]
	return d.run(script, append(script.Example(d), arguments...)...)
}
