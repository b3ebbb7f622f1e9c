package networktest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/suites/proceduretest"
)

// buildLastRelease returns today's service, built with the last release.
func buildLastRelease(t *testing.T) (executable string) {
	root, release := proceduretest.Root(t), t.TempDir()
	run := func(name string, args ...string) {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
	}
	archive := filepath.Join(release, "release.tar")
	run("git", "-C", root, "archive", "-o", archive, proceduretest.LastRelease)
	run("tar", "-xf", archive, "-C", release)
	const dir = "cluster/internal/networktest"
	check(t, os.RemoveAll(filepath.Join(release, dir)))
	check(t, os.CopyFS(filepath.Join(release, dir), os.DirFS(filepath.Join(root, dir))))
	executable = filepath.Join(release, "service")
	run("go", "-C", filepath.Join(release, "cluster"), "build", "-ldflags=-w", "-o", executable,
		"./internal/networktest/testdata/release")
	return executable
}

// A member, and then the client, runs the last release through each event, and is then upgraded.
func TestAPeerOfTheLastReleaseComesAndGoes(t *testing.T) {
	if !*every {
		t.Skip("runs only with -every")
	}
	old := buildLastRelease(t)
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
