package raftctl

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// restartLists stops the members of some processes, changes each, and starts them again.
func restartLists(
	t *testing.T, processes []*simtest.Process, lists []*list, change func(*simtest.Process),
) {
	for k, p := range processes {
		must(t, lists[k].Close(context.Background()))
		p.Restart()
		change(p)
	}
	for k, p := range processes {
		lists[k] = openListIn(t, p)
	}
	time.Sleep(20 * time.Second)
}

func TestFollowingTheRemedyOfAVerdictMakesTheGroupWhole(t *testing.T) {
	sampletest.SkipIfQuick(t)
	// Each fault is planted in both followers.
	for remedy, c := range map[string]struct {
		code        int
		plant, cure func(g *sickGroup, k int)
	}{
		"Repair the hanging disk": {
			exitFailed,
			func(g *sickGroup, k int) { g.processes[k].Disk.SetSyncTime(simtest.Forever) },
			func(g *sickGroup, k int) { g.processes[k].Disk.Heal() },
		},
		"or repair the network": {
			exitFailed,
			func(g *sickGroup, k int) { g.processes[k].Silence() },
			func(g *sickGroup, k int) { g.processes[k].Heal() },
		},
		"repair the network between": {
			exitOK,
			func(g *sickGroup, k int) { g.processes[k].Cut(g.processes[3-k]) },
			func(g *sickGroup, k int) { g.processes[k].Heal() },
		},
	} {
		simulateAs(t, remedy, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			c.plant(g, 1)
			c.plant(g, 2)
			g.propose()
			g.expect(c.code, remedy, "status", "--group", "g")
			c.cure(g, 1)
			c.cure(g, 2)
			g.propose()
			g.expect(exitOK, "may lose 1 member", "status", "--group", "g")
		})
	}
}

func TestGivingTheDirectoriesBackRevivesAGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(3)
		lists := []*list{openListIn(t, p[0]), openListIn(t, p[1]), openListIn(t, p[2])}
		propose(t, lists[0], "a")
		time.Sleep(5 * time.Second)
		dirs := map[*simtest.Process]string{}
		restartLists(t, p[1:], lists[1:], func(p *simtest.Process) {
			dirs[p], p.Options.Dir = p.Options.Dir, t.TempDir()
		})
		timed(t, exitFailed, "Give them their directories back", at(p[:1], "status", "--all")...)
		restartLists(t, p[1:], lists[1:], func(p *simtest.Process) { p.Options.Dir = dirs[p] })
		timed(t, exitOK, "may lose 1 member", at(p[:1], "status", "--all")...)
		expectList(t, lists[2], "a")
	})
}

func TestRaisingElectionTimeoutMakesADistantMemberCount(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(3)
		lists := []*list{openListIn(t, p[0]), openListIn(t, p[1]), openListIn(t, p[2])}
		propose(t, lists[0], "a")
		must(t, lists[0].TransferLeadership(withDeadline(t), 1))
		p[1].SetLink(simtest.Link{Delay: 240 * time.Millisecond})
		expect := func(want string) {
			for range 20 {
				propose(t, lists[0], "b")
				time.Sleep(time.Second)
			}
			timed(t, exitOK, want, at(p[:1], "status", "--all")...)
		}
		expect("raise ElectionTimeout")
		restartLists(t, p, lists, func(p *simtest.Process) {
			p.Options.Limits.ElectionTimeout = 3 * time.Second
		})
		expect("may lose 1 member")
	})
}

func TestStoppingTheFormerHostOfAMemberEndsItsNote(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p, moved := simtest.Of(t).Processes(3), simtest.Of(t).Process()
		lists := []*list{openListIn(t, p[0]), openListIn(t, p[1]), openListIn(t, p[2])}
		propose(t, lists[2], "a")
		restartLists(t, p[2:], lists[2:], func(former *simtest.Process) {
			moved.Options = former.Options
			moved.Options.Dir, moved.Options.Address = t.TempDir(), moved.Address
			moved.Options.Founders = strings.Replace(former.Options.Founders, former.Address,
				moved.Address, 1)
			must(t, os.CopyFS(moved.Options.Dir, os.DirFS(former.Options.Dir)))
			openListIn(t, moved)
			time.Sleep(20 * time.Second)
		})
		status := at(append(p, moved), "status", "--group", "list")
		timed(t, exitOK, "stop the former host", status...)
		must(t, lists[2].Close(context.Background()))
		time.Sleep(time.Minute)
		if got := timed(t, exitOK, "may lose 1 member", status...); strings.Contains(got, "former") {
			t.Errorf("got %s, want no note of a former host", got)
		}
	})
}
