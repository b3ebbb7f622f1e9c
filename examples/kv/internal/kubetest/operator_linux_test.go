package kubetest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// An operator runs the shipped scripts in a cluster, in a copy of deploy and of the example.
type operator struct {
	*user
	kubeconfig string
	// tools is the PATH of the scripts, after raftctl.
	tools string
	// arguments are passed to each script.
	arguments []string
	unused    map[string]bool // the names of the scripts that have not succeeded
}

// scripts returns the files of the scripts for Kubernetes.
func scripts(t *testing.T) []string {
	files, _ := filepath.Glob(deploy + "/kubernetes/*") // the pattern is valid
	files = slices.DeleteFunc(files, func(file string) bool { return filepath.Ext(file) != "" })
	if len(files) == 0 {
		t.Fatal("found no scripts")
	}
	return files
}

func newOperator(t *testing.T, s sandbox) *operator {
	o := &operator{user: newUser(t, s), tools: os.Getenv("PATH"), unused: map[string]bool{}}
	o.kubeconfig = startControlPlane(t, s)
	startKubelet(t, o.node)
	for _, file := range scripts(t) {
		o.unused[filepath.Base(file)] = true
	}
	must(t, os.CopyFS(o.path("deploy"), os.DirFS(deploy)))
	must(t, os.CopyFS(o.path("examples/kv"), os.DirFS(example)))
	write(t, o.path("rclone.conf"), rcloneConfig)
	// A run at the scheduled time would disturb a test that happens to run then.
	o.edit("backup.yaml", "  timeZone:", "  suspend: true\n  timeZone:")
	return o
}

// path returns the path of a file in the directory in which the scripts run.
func (o *operator) path(file string) string { return o.dir + "/operator/" + file }

// edit replaces a text in a file of the example, until undo is called.
func (o *operator) edit(file, old, replacement string) (undo func()) {
	o.t.Helper()
	file = o.path("examples/kv/" + file)
	before := read(o.t, file)
	if !strings.Contains(before, old) {
		o.t.Fatalf("%s lacks %q", file, old)
	}
	write(o.t, file, strings.ReplaceAll(before, old, replacement))
	return func() { write(o.t, file, before) }
}

// run runs a script with some variables, and ends the test if it fails.
func (o *operator) run(name string, variables ...string) string {
	o.t.Helper()
	out, err := o.begin(name, variables).wait()
	if err != nil {
		o.t.Fatalf("the script %q has failed: %v", name, err)
	}
	delete(o.unused, name)
	return out
}

// expectFailure runs a script that has to end by itself with a cause, and returns its output.
func (o *operator) expectFailure(name, cause string, variables ...string) string {
	o.t.Helper()
	s := o.begin(name, variables)
	out, _ := s.wait()
	if s.ProcessState.ExitCode() <= 0 || !strings.Contains(out, cause) {
		o.t.Fatalf("the script %q: got %v, want a failure with %q", name, s.ProcessState, cause)
	}
	return out
}

// interrupt runs a script, and sends a signal to all its processes when a condition holds.
func (o *operator) interrupt(
	name string, signal syscall.Signal, isDue func() bool, variables ...string,
) {
	o.t.Helper()
	s := o.begin(name, variables)
	defer func() {
		_ = syscall.Kill(-s.Process.Pid, signal) // the next check reports an early end
		if _, err := s.wait(); err == nil {
			o.t.Errorf("the script %q has succeeded despite %v", name, signal)
		}
	}()
	poller.Until(o.t, "the script "+name+" is to be interrupted", isDue)
}

// kubectl runs a command of the test itself, and returns its output.
func (o *operator) kubectl(args string) string {
	o.t.Helper()
	out, err := o.shell("kubectl -n " + namespaceName + " " + args).CombinedOutput()
	if err != nil {
		o.t.Fatalf("kubectl %s: %v\n%s", args, err, out)
	}
	return string(out)
}

// expectNoJob checks that no Job of a script, and no pod of one, is left.
func (o *operator) expectNoJob() {
	o.t.Helper()
	own := fmt.Sprintf("'job-name in (%s-rescue, %[1]s-offload, %[1]s-backup-first)'", o.name)
	if left := o.kubectl("get job,pod -o name -l " + own); left != "" {
		o.t.Errorf("got\n%swant no Job and no pod of one", left)
	}
}

// expectUntouched checks that no pod has been stopped.
func (o *operator) expectUntouched(pods ...*pod) {
	o.t.Helper()
	for _, p := range pods {
		if p.stopping.Err() != nil {
			o.t.Fatalf("%s has been stopped", p.Name)
		}
	}
}

// expectAllUsed checks that each script has succeeded once.
func (o *operator) expectAllUsed() {
	if len(o.unused) > 0 {
		o.t.Errorf("no test runs the scripts %v", slices.Sorted(maps.Keys(o.unused)))
	}
}

// shell returns a command line of the test itself.
func (o *operator) shell(line string) *exec.Cmd {
	return o.command(o.t.Context(), os.Getenv("PATH"), "bash", "-c", line)
}

// command returns a command whose kubectl knows only the cluster in the sandbox.
func (o *operator) command(ctx context.Context, tools, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.SysProcAttr = o.path(""), &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = []string{
		"PATH=" + o.dir + "/bin:" + tools, "HOME=" + o.path(""),
		"KUBECONFIG=" + o.kubeconfig,
	}
	return cmd
}

// A script is a running script.
type script struct {
	*exec.Cmd
	// wait waits for all its processes, and logs and returns their output.
	wait func() (string, error)
}

func (o *operator) begin(name string, variables []string) script {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), patience)
	o.t.Cleanup(cancel)
	var out strings.Builder
	cmd := o.command(ctx, o.tools, o.path("deploy/kubernetes/"+name), o.arguments...)
	began := time.Now()
	cmd.Env, cmd.Stdout, cmd.Stderr = append(cmd.Env, variables...), &out, &out
	must(o.t, cmd.Start())
	return script{cmd, func() (string, error) {
		err := cmd.Wait()
		o.t.Logf("the script %q %q, in %.1f s:\n%s", name, variables, time.Since(began).Seconds(),
			&out)
		return out.String(), err
	}}
}
