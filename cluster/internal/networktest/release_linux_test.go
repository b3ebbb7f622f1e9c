package networktest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/suites/proceduretest"
)

// release09 is the last commit without remoting.Prepare.
const release09 = "71bd5ad"

// buildRelease09 returns the service, built with release 0.9 and a Prepare that does nothing.
func buildRelease09(t *testing.T) (executable string) {
	root, release := proceduretest.Root(t), t.TempDir()
	run := func(name string, args ...string) {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
	}
	archive := filepath.Join(release, "release.tar")
	run("git", "-C", root, "archive", "-o", archive, release09)
	run("tar", "-xf", archive, "-C", release)
	for _, dir := range []string{"cluster/internal/networktest", "internal/harness/hosttest"} {
		check(t, os.CopyFS(filepath.Join(release, dir), os.DirFS(filepath.Join(root, dir))))
	}
	check(t, os.WriteFile(filepath.Join(release, "remote/remoting/prepare.go"),
		[]byte("package remoting\nfunc Prepare[Config any](Config) {}\n"), 0o600))
	executable = filepath.Join(release, "service")
	run("go", "-C", filepath.Join(release, "cluster"), "build", "-ldflags=-w", "-o", executable,
		"./internal/networktest/testdata/release")
	return executable
}

// Only the old process has events, because it would meet the faults of 0.9 at those of its peers.
func TestAPeerOfRelease09ComesAndGoes(t *testing.T) {
	if !*every {
		t.Skip("runs only with -every")
	}
	old := buildRelease09(t)
	for _, program := range programs {
		t.Run(string(program), func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, program, hostCount, 30*time.Millisecond)
			f.useTLS()
			f.executables[0] = old
			f.startAll()
			for _, k := range []int{0, client} {
				f.executables[k] = old
				f.restart(k, time.Second)
				f.kill(k, 3*time.Second)
				f.replace(k, 3*time.Second)
				delete(f.executables, k)
				f.restart(k, time.Second)
			}
		})
	}
}
