package raftctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestABackupReportsADamagedSnapshot(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		must(t, g.values[0].Snapshot(withDeadline(t)))
		damageSnapshot(t, g.processes[0])
		g.expect(exitOK, "g: passed over member 1", "backup", "--all",
			filepath.Join(t.TempDir(), "b"))
		time.Sleep(time.Minute)
		g.expectProblems(1)
		g.propose()
		g.expectProblems(0)
		g.expect(exitOK, `"member":1`, "backup", "--all", "--json", filepath.Join(t.TempDir(), "b"))
	})
}

func TestADrainWarnsOfADamagedSnapshot(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		must(t, g.values[0].Snapshot(withDeadline(t)))
		damageSnapshot(t, g.processes[0])
		g.expect(exitOK, "passed over", "backup", "--all", filepath.Join(t.TempDir(), "b"))
		g.expect(exitOK, "corrupted snapshot would not start again: g", "process", "drain")

		time.Sleep(time.Second) // the entry of the new leader has caused a new snapshot
		damageSnapshot(t, g.processes[0])
		g.expect(exitFailed, "is damaged", "backup", "--group=g", filepath.Join(t.TempDir(), "b"))
		g.expect(exitOK, `which would not start again: group "g"`, "process", "drain")
		g.expect(exitOK, "leads no group", "process", "drain", "--wait")
		g.expect(exitOK, "", "backup", "--group=g", filepath.Join(t.TempDir(), "b"))
	})
}

// The running member has the only good copy, so no advice may lead to its stop.
func TestTheAdviceForADamagedSnapshotKeepsTheState(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(1))
		must(t, g.values[0].Snapshot(withDeadline(t)))
		damageSnapshot(t, g.processes[0])
		_, out, _ := ctl("wal", "verify", g.processes[0].Options.Dir)
		if !strings.Contains(out, "before you stop it") {
			t.Errorf("got %q, want a warning about the stop", out)
		}
		backup := []string{"backup", "--group", "g", filepath.Join(t.TempDir(), "b")}
		g.expect(exitFailed, "do not stop it", backup...)
		g.expect(exitFailed, "propose any command", "snapshot", "--group", "g")
		g.propose()
		g.expect(exitOK, "", backup...)
	})
}

// damageSnapshot changes a byte in the middle of the only snapshot of a process.
func damageSnapshot(t *testing.T, p *simtest.Process) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(p.Options.Dir, "snapshots", "*.snap"))
	must(t, err)
	data, err := os.ReadFile(names[0])
	must(t, err)
	data[len(data)/2]++
	must(t, os.WriteFile(names[0], data, 0o600))
}

// expectProblems checks the number of problems that member 1 reports.
func (g *sickGroup) expectProblems(want int) {
	g.t.Helper()
	status, err := g.values[0].Status(withDeadline(g.t))
	must(g.t, err)
	if len(status.Problems) != want {
		g.t.Errorf("got the problems %v, want %d", status.Problems, want)
	}
}
