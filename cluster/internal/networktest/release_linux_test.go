package networktest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/suites/proceduretest"
)

// serviceDirs have the service, and the tools that it imports.
var serviceDirs = []string{
	"cluster/internal/networktest", "cluster/internal/servicetest", "internal/harness",
}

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
	for _, dir := range serviceDirs {
		check(t, os.RemoveAll(filepath.Join(release, dir)))
		check(t, os.CopyFS(filepath.Join(release, dir), os.DirFS(filepath.Join(root, dir))))
	}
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
			s := newSite(t, program, hostCount, 30*time.Millisecond)
			s.executables[0] = old
			s.startAll()
			for _, k := range []int{0, client} {
				s.executables[k] = old
				s.restart(k, time.Second)
				s.kill(k, 3*time.Second)
				s.replace(k, 3*time.Second)
				delete(s.executables, k)
				s.restart(k, time.Second)
			}
		})
	}
}
