package networktest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/internal/suites/proceduretest"
)

const (
	// release09 is the last release without remoting.Prepare.
	release09 = "71bd5ad"
	// release010 is the last release that does not acknowledge large replies.
	release010 = "4a85fb6"
)

// buildRelease returns the service, built with a release. For 0.9, Prepare does nothing.
func buildRelease(t *testing.T, commit string) (executable string) {
	root, release := proceduretest.Root(t), t.TempDir()
	run := func(name string, args ...string) {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
	}
	archive := filepath.Join(release, "release.tar")
	run("git", "-C", root, "archive", "-o", archive, commit)
	run("tar", "-xf", archive, "-C", release)
	for _, dir := range []string{"cluster/internal/networktest", "internal/harness/hosttest"} {
		check(t, os.RemoveAll(filepath.Join(release, dir)))
		check(t, os.CopyFS(filepath.Join(release, dir), os.DirFS(filepath.Join(root, dir))))
	}
	if commit == release09 {
		check(t, os.WriteFile(filepath.Join(release, "remote/remoting/prepare.go"),
			[]byte("package remoting\nfunc Prepare[Config any](Config) {}\n"), 0o600))
	}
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
	old := buildRelease(t, release09)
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

// The first host leads, and the second one leads while the first one restarts.
func TestLargeRepliesBesideRelease010(t *testing.T) {
	if !*every {
		t.Skip("runs only with -every")
	}
	old := buildRelease(t, release010)
	for name, c := range map[string]struct {
		oldHosts       []int
		isAcknowledged bool
	}{
		"a new leader and a new caller":   {[]int{1, 2}, true},
		"a new leader and an old caller":  {[]int{1, client}, false},
		"an old leader and a new caller":  {[]int{0}, false},
		"an old leader and an old caller": {[]int{0, client}, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, service.Edits, hostCount, 2*time.Millisecond)
			for _, k := range c.oldHosts {
				f.executables[k] = old
			}
			f.startAll()
			f.awaitEditor(0)
			f.event("restart", 0, false, func(p *process) {
				p.Stop()
				f.network.Hosts[0].Down()
				f.awaitEditor(1)
			})
			f.awaitEditor(0)
			for k, p := range f.current[:service.MemberCount] {
				f.await(fmt.Sprint("the expected replies at host ", k+1), func() bool {
					stored := p.report.Load().StoredBytes / service.DocumentBytes
					return c.isAcknowledged && stored < 20 || !c.isAcknowledged && stored > 100
				})
			}
			if sum := f.tally(); sum.failures > 0 {
				t.Errorf("got %d failed calls, want none: %s", sum.failures, sum.lastFailure)
			}
		})
	}
}

// awaitEditor waits until a host has run the client's edits for some seconds.
func (f *fleet) awaitEditor(host int) {
	f.t.Helper()
	var first int
	f.await(fmt.Sprint("edits at host ", host+1), func() bool {
		report := f.current[client].report.Load()
		if first == 0 || report.Editor != host {
			first = report.Successes
		}
		return report.Successes > first+150
	})
}
