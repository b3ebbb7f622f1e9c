package raftctl

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func openListIn(t *testing.T, p *simtest.Process) *list {
	t.Helper()
	v, err := raftactor.Open(p.System, "list", p.Options, add)
	must(t, err)
	t.Cleanup(func() { p.Disk.Heal(); v.Close(context.Background()) })
	return v
}

// Two machines were recovered, each while it could not reach the other.
func TestABackupWarnsOfAnotherGroupOfTheSameName(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(2)
		members := []*list{openListIn(t, all[0]), openListIn(t, all[1])}
		propose(t, members[0], "a")
		expectList(t, members[1], "a")
		all[0].Cut(all[1])
		for k, p := range all {
			must(t, members[k].Close(t.Context()))
			mustCtl(t, "recover", p.Options.Dir, "--group", "list", "--yes")
			p.Restart()
			propose(t, openListIn(t, p), p.Address)
		}
		for _, which := range []string{"--group=list", "--all"} {
			for k, p := range all {
				code, _, errs := ctl("backup", which, filepath.Join(t.TempDir(), "b"),
					"--insecure", "--at", p.Address+","+all[1-k].Address)
				source := fmt.Sprintf("list (member %d at %s)", k+1, p.Address)
				if code != exitOK || !strings.Contains(errs, "GROUP_CONFLICT") ||
					!strings.Contains(errs, source) {
					t.Errorf("%s: got %d and %q, want a warning with %q", which, code, errs, source)
				}
			}
		}
	})
}

// expectBackupFromSecond checks that the first process cannot serve a backup, and the second does.
func expectBackupFromSecond(t *testing.T, group, cause string, first, second *simtest.Process) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "b")
	args := []string{
		"backup", file, "--group", group, "--json", "--insecure", "--at", first.Address,
	}
	timed(t, exitFailed, cause, args...)
	timed(t, exitOK, fmt.Sprint(`"member":`, second.Options.ID),
		append(args, "--at", second.Address)...)
	timed(t, exitOK, "is intact", "verify", file)
}

func TestABackupAsksTheNextAddressIfADiskIsFull(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		all[2].Disk.SetSize(2 << 20)
		all[2].Options.Priority = raftactor.NeverLeads
		members := []*list{openListIn(t, all[0]), openListIn(t, all[1]), openListIn(t, all[2])}
		for range 50 {
			propose(t, members[0], strings.Repeat("x", 50<<10))
		}
		time.Sleep(10 * time.Second)
		expectBackupFromSecond(t, "list", "NO_SPACE", all[2], all[1])
	})
}

// A slowPipe takes a kilobyte, and then breaks after a pause.
type slowPipe struct {
	pause   time.Duration
	written int
}

func (p *slowPipe) Write(b []byte) (int, error) {
	if p.written += len(b); p.written < 1<<10 {
		return len(b), nil
	}
	time.Sleep(p.pause)
	return 0, io.ErrClosedPipe
}

// Without room for a snapshot, a backup comes directly from the state, for one caller at a time.
func TestAFailedBackupDoesNotHoldUpTheNext(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		member := openListIn(t, p)
		for range 200 {
			propose(t, member, strings.Repeat("x", 50<<10))
		}
		p.Disk.Fill(1 << 20)
		flags := []string{"--group", "list", "--insecure", "--at", p.Address}
		for _, pause := range []time.Duration{0, 20 * time.Second} { // also beyond --timeout
			args, pipe := append([]string{"backup", "-"}, flags...), &slowPipe{pause: pause}
			if code := Run(newSystem, args, pipe, io.Discard); code != exitFailed {
				t.Fatalf("got the code %d with a broken pipe", code)
			}
			timed(t, exitOK, "has all commands",
				append([]string{"backup", filepath.Join(t.TempDir(), "b")}, flags...)...)
		}
	})
}

func TestABackupAsksTheNextAddressIfAMachineHangs(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.delays[2].Store(int64(time.Hour))
		g.propose()
		expectBackupFromSecond(t, "g", "has sent nothing", g.processes[2], g.processes[1])
	})
}
