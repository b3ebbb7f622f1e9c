package proceduretest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/suites/proceduretest"
)

// watchTime is how long a condition must hold. It spans many heartbeats.
const watchTime = 2 * time.Second

// A tillStatus is a part of a member's status, as the last release's raftctl prints it.
type tillStatus struct {
	ID                            uint64 `json:"id,string"`
	Group, Role, Release          string
	GroupVersion, RequiredVersion uint32
}

// A member must not take a peer of the other release for a worse one. Each part shows one
// consequence that an upgrade must not have.
func TestTwoReleasesTreatEachOtherAsEquals(t *testing.T) {
	programs := newTills(t).programs
	programs.BuildAt(t, proceduretest.LastRelease, "oldctl", ".", "./cmd/raftctl")
	programs.Build(t, "newctl", ".", "./cmd/raftctl")
	for name, test := range map[string]func(*tills){
		"version": expectNoRequiredVersion, "balance": expectBalance, "backup": expectBackup,
	} {
		t.Run(name, func(t *testing.T) {
			g := &tills{T: t, programs: programs}
			g.reserve()
			test(g)
		})
	}
}

// expectBackup wants a backup of both releases that the old raftctl accepts.
func expectBackup(g *tills) {
	g.startAll([]string{"old", "new", "new"})
	g.ask(1, "crowd")
	dir := filepath.Join(g.TempDir(), "monday")
	expect := func(want, ctl string, args ...string) {
		out, err := exec.Command(g.programs.Path(ctl), args...).CombinedOutput()
		if err != nil || !bytes.Contains(out, []byte(want)) {
			g.Errorf("%s %q: got %v and\n%s\nwant success with %q", ctl, args, err, out, want)
		}
	}
	expect(dir, "newctl", "backup", "--all", dir, "--insecure", "--at", g.address(0))
	expect("intact", "newctl", "verify", dir)
	expect("intact", "oldctl", "verify", dir)
}

// expectNoRequiredVersion checks that the program can still be rolled back, because no command has
// needed its version.
func expectNoRequiredVersion(g *tills) {
	g.startAll([]string{"old", "new", "new"}, "-version=1")
	g.ask(0, "lead")
	g.ask(1, "crowd")
	g.awaitStatuses("an old leader whose members have version 1", func(all []tillStatus) bool {
		return slices.ContainsFunc(all, func(s tillStatus) bool {
			return s.ID == 1 && s.Role == "LEADER" && s.GroupVersion == 1
		})
	})
	g.watch(func(s tillStatus) {
		if s.RequiredVersion != 0 {
			g.Fatalf("got %+v, want the required version 0", s)
		}
	})
}

// expectBalance restarts the new member, to which only old members can hand over. Then it restarts
// an old member, which has to ask both releases for leaderships.
func expectBalance(g *tills) {
	const groups = 9
	releases, idle := []string{"old", "old", "new"}, fmt.Sprint("-idle=", groups-1)
	leadersOf := func(all []tillStatus) (counts [3]int) {
		for _, s := range all {
			if s.Role == "LEADER" {
				counts[s.ID-1]++
			}
		}
		return counts
	}
	g.startAll(releases, idle)
	g.awaitStatuses("all members with a leader", func(all []tillStatus) bool {
		counts := leadersOf(all)
		return len(all) == 3*groups && counts[0]+counts[1]+counts[2] == groups
	})
	for _, k := range []int{2, 1} {
		g.processes[k].Kill()
		g.awaitStatuses("all leaders on two members", func(all []tillStatus) bool {
			counts := leadersOf(all)
			return counts[k] == 0 && counts[0]+counts[1]+counts[2] == groups
		})
		g.start(k, releases[k], idle)
		g.awaitStatuses("balanced leaders", func(all []tillStatus) bool {
			return leadersOf(all) == [3]int{groups / 3, groups / 3, groups / 3}
		})
	}
}

// watch checks the statuses of the only group again and again, until watchTime has passed.
func (g *tills) watch(check func(tillStatus)) {
	g.Helper()
	end := time.Now().Add(watchTime)
	g.awaitStatuses("an answer of each member", func(all []tillStatus) bool {
		for _, s := range all {
			check(s)
		}
		return len(all) == len(g.processes) && time.Now().After(end)
	})
}

func (g *tills) awaitStatuses(want string, isDone func([]tillStatus) bool) {
	g.Helper()
	err := repeat(time.Now().Add(patience), func() error {
		all, err := g.statuses()
		if err == nil && !isDone(all) {
			return fmt.Errorf("got %+v", all)
		}
		return err
	})
	if err != nil {
		g.Fatalf("waiting for %s: %v", want, err)
	}
}

// statuses returns those of the members that answer the last release's raftctl, in all groups.
func (g *tills) statuses() (all []tillStatus, _ error) {
	cmd := exec.Command(g.programs.Path("oldctl"),
		"status", "--all", "--json", "--insecure", "--at", g.address(0))
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if len(out) == 0 { // it also fails, but with output, while a member is down
		return nil, fmt.Errorf("raftctl: %v: %s", err, &complaints)
	}
	for line := range bytes.Lines(out) {
		var group struct{ Members []tillStatus }
		if err := json.Unmarshal(line, &group); err != nil {
			return nil, fmt.Errorf("decoding %q: %w", line, err)
		}
		all = append(all, group.Members...)
	}
	return all, nil
}
