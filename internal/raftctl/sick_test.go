package raftctl

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A sickGroup is the group "g" in simulated processes. Member 1 leads at first.
type sickGroup struct {
	t         *testing.T
	processes []*simtest.Process
	values    []*raftactor.Value[int, int, int]
	// delays are the times that the apply function takes in each process.
	delays []atomic.Int64
}

func startSickGroup(t *testing.T, processes []*simtest.Process) *sickGroup {
	g := &sickGroup{t: t, processes: processes, delays: make([]atomic.Int64, len(processes))}
	for k, p := range processes {
		v, err := raftactor.Open(p.System, "g", p.Options, func(*int, int) (int, error) {
			select {
			case <-time.After(time.Duration(g.delays[k].Load())):
			case <-t.Context().Done():
			}
			return 0, nil
		})
		must(t, err)
		t.Cleanup(func() {
			p.Disk.Heal()
			v.Close(context.Background())
		})
		g.values = append(g.values, v)
	}
	_, err := g.values[0].Propose(withDeadline(t), 1)
	must(t, err)
	must(t, g.values[0].TransferLeadership(withDeadline(t), 1))
	time.Sleep(10 * time.Second)
	return g
}

// propose proposes a command that may fail, and gives the members time to notice their faults.
func (g *sickGroup) propose() {
	ctx, cancel := context.WithTimeout(g.t.Context(), 10*time.Second)
	defer cancel()
	_, _ = g.values[0].Propose(ctx, 1)
	time.Sleep(10 * time.Second)
}

// expect runs a command at the process of member 1, and returns its output.
func (g *sickGroup) expect(code int, want string, args ...string) string {
	g.t.Helper()
	return timed(g.t, code, want, append(args, "--insecure", "--at", g.processes[0].Address)...)
}

func TestTheOnlyMemberThatAppliesCommandsIsNotSpare(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.delays[2].Store(int64(time.Hour))
		g.propose()
		g.expect(exitOK, "may lose 1 member", "status", "--group", "g")
		g.delays[1].Store(int64(time.Hour))
		g.propose()
		g.expect(exitOK, "may lose no more members", "status", "--group", "g")
		g.expect(exitFailed, "the machines of the remaining voters are stalled",
			"members", "remove", "1", "--group", "g")
		g.expect(exitFailed, "1 group would have no member that applies commands: g",
			"process", "drain")
		g.expect(exitOK, "is deleted", "groups", "delete", "--group", "g", "--yes")
	})
}

func TestADrainWarnsRightAfterTheOtherMachinesBeginToHang(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.delays[1].Store(int64(time.Hour))
		g.delays[2].Store(int64(time.Hour))
		_, err := g.values[0].Propose(withDeadline(t), 1)
		must(t, err)
		got := g.expect(exitFailed, "1 group would have no member that applies commands",
			"process", "drain")
		if strings.Contains(got, "leads no group") {
			t.Errorf("got %s, although the leadership has returned", got)
		}
	})
}

func TestADistantOperatorSeesThatADrainedProcessLeadsAgain(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g, operator := startSickGroup(t, simtest.Of(t).Processes(3)), simtest.Of(t).Process()
		operator.SetLink(simtest.Link{Delay: 350 * time.Millisecond})
		newSystem = func() *actor.ActorSystem { return operator.System }
		g.delays[1].Store(int64(time.Hour))
		g.delays[2].Store(int64(time.Hour))
		go func() {
			for ctx := t.Context(); ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				if s, _ := g.values[0].Status(ctx); s.GetLeader() != 1 {
					_, _ = g.values[0].Propose(ctx, 1) // it stalls the successor
					return
				}
			}
		}()
		g.expect(exitFailed, "leads 1 group again", "process", "drain", "--timeout", "10s")
	})
}

func TestARemovalWarnsIfTheOperatorCannotSeeTheRemainingDisks(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g, operator := startSickGroup(t, simtest.Of(t).Processes(3)), simtest.Of(t).Process()
		operator.Cut(g.processes[1])
		newSystem = func() *actor.ActorSystem { return operator.System }
		g.expect(exitOK, "has not answered raftctl: g", "members", "remove", "3", "--group", "g")
	})
}

func TestAHastyDrainWarnsWhileNoMachineHasAppliedACommand(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		for k, delay := range []time.Duration{300 * time.Millisecond, time.Hour, time.Hour} {
			g.delays[k].Store(int64(delay))
		}
		go g.values[0].Propose(withDeadline(t), 1)
		time.Sleep(50 * time.Millisecond)
		g.expect(exitOK, "it is unknown whether 1 group", "process", "drain", "--timeout", "2s")
	})
}

func TestALeaderIsRemovedIfTheOthersAreOnlyBehind(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.delays[1].Store(int64(3 * time.Second))
		g.delays[2].Store(int64(3 * time.Second))
		for range 10 {
			_, err := g.values[0].Propose(withDeadline(t), 1)
			must(t, err)
		}
		time.Sleep(6500 * time.Millisecond)
		g.expect(exitOK, "", "members", "remove", "1", "--group", "g")
	})
}

func TestHangingDisksAreNotBlamedOnTheNetwork(t *testing.T) {
	for name, healthy := range map[string]int{"followers": 1, "all": 0} {
		simulateAs(t, name, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			for _, p := range g.processes[healthy:] {
				p.Disk.SetSyncTime(simtest.Forever)
			}
			g.propose()
			got := g.expect(exitFailed, "Repair the hanging disk of member", "status", "--all")
			if strings.Contains(got, "repair the network") {
				t.Errorf("got %s, want no advice about the network", got)
			}
		})
	}
}

func TestAGroupWithFullDisksDoesNotWork(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		processes := simtest.Of(t).Processes(3)
		var leader *raftactor.Value[string, string, int]
		for _, p := range processes {
			p.Disk.SetSize(2 << 20)
			v, err := raftactor.Open(p.System, "g", p.Options,
				func(all *string, more string) (int, error) { *all += more; return 0, nil })
			must(t, err)
			t.Cleanup(func() { v.Close(context.Background()) })
			leader = v
		}
		// A full leader hands over, and the next one may have room for a few more commands.
		for rejections := 0; rejections < 3; {
			if _, err := leader.Propose(withDeadline(t), strings.Repeat("x", 100<<10)); err != nil {
				rejections++
				time.Sleep(3 * time.Second)
			}
		}
		g := &sickGroup{t: t, processes: processes}
		g.expect(exitFailed, "Make space on the full disk of member", "status", "--all")
		for _, p := range processes {
			p.Disk.SetSize(64 << 20)
		}
		g.expect(exitOK, "The group works", "status", "--all", "--wait")
	})
}

// A store needs seconds to give up making room, and --wait ends at the first good verdict.
func TestARestartHidesNoFullDisk(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := &sickGroup{t: t, processes: simtest.Of(t).Processes(1)}
		p := g.processes[0]
		p.Disk.SetSize(2 << 20)
		grow := func(all *string, more string) (int, error) { *all += more; return 0, nil }
		v, err := raftactor.Open(p.System, "g", p.Options, grow)
		must(t, err)
		accepts := func(bytes int) bool {
			_, err := v.Propose(withDeadline(t), strings.Repeat("x", bytes))
			return err == nil
		}
		for accepts(1) {
			for bytes := 100 << 10; bytes > 0; {
				if !accepts(bytes) {
					bytes /= 10
				}
			}
			time.Sleep(2 * time.Second) // a measurement beside a write finds too little room
		}
		must(t, v.Close(t.Context()))
		p.Restart()
		v, err = raftactor.Open(p.System, "g", p.Options, grow)
		must(t, err)
		defer v.Close(t.Context())
		g.expect(exitFailed, "Make space on the full disk of member", "status", "--all", "--wait")
		p.Disk.Heal()
		g.expect(exitOK, "The group works", "status", "--all", "--wait")
	})
}

func TestTheStatusDoesNotTrustAContactFromBeforeALoss(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, test := range map[string]struct {
		lose  func(*simtest.Process)
		which string
	}{
		"killed":             {(*simtest.Process).Kill, "--group=g"},
		"silent":             {(*simtest.Process).Silence, "--group=g"},
		"killed, all groups": {(*simtest.Process).Kill, "--all"},
		"silent, all groups": {(*simtest.Process).Silence, "--all"},
	} {
		simulateAs(t, name, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			test.lose(g.processes[1])
			test.lose(g.processes[2])
			g.expect(exitFailed, "It needs 2 of its 3 voters, and has 1", "status", test.which)
		})
	}
}

func TestAGroupWorksIfOnlyTheOperatorCannotReachItsFollowers(t *testing.T) {
	for _, which := range []string{"--group=g", "--all"} {
		simulateAs(t, which, func(t *testing.T) {
			w := simtest.Of(t)
			g, operator := startSickGroup(t, w.Processes(3)), w.Process()
			operator.Cut(g.processes[1:]...)
			newSystem = func() *actor.ActorSystem { return operator.System }
			g.expect(exitOK, "Members 2 and 3 do not answer this process", "status", which)
		})
	}
}

func TestABackupWaitsForAnElection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, which := range []string{"--group=g", "--all"} {
		simulateAs(t, which, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(5))
			must(t, g.values[0].TransferLeadership(withDeadline(t), 5))
			time.Sleep(10 * time.Second)
			g.processes[3].Kill()
			g.processes[4].Kill()
			time.Sleep(10 * time.Millisecond)
			g.expect(exitOK, "", "backup", which, filepath.Join(t.TempDir(), "b"))
		})
	}
}

func TestABackupWarnsOfDivergedMembers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := &sickGroup{t: t, processes: simtest.Of(t).Processes(2)}
		for k, p := range g.processes {
			v, err := raftactor.Open(p.System, "g", p.Options,
				func(sum *int, n int) (int, error) { *sum += n + k; return 0, nil })
			must(t, err)
			t.Cleanup(func() { v.Close(context.Background()) })
			g.values = append(g.values, v)
		}
		for range 10 {
			g.propose()
		}
		for _, which := range []string{"--group=g", "--all"} {
			g.expect(exitOK, "DIVERGED in 1 group, so a backup has the data of only one member: g",
				"backup", which, filepath.Join(t.TempDir(), "b"))
		}
	})
}

func TestABackupOfAllGroupsAvoidsALeaderWhoseDiskHangs(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[0].Disk.SetSyncTime(simtest.Forever) // an idle leader does not notice it
		dir := filepath.Join(t.TempDir(), "b")
		g.expect(exitOK, `"member":2`, "backup", "--all", "--json", dir)
		timed(t, exitOK, "", "verify", dir)
	})
}

// hangStoreOf has the write of another group hang in a process, until the end of the test.
func hangStoreOf(t *testing.T, p *simtest.Process) {
	o := p.Options
	o.Founders, o.ID = "1="+p.Address, 1
	busy, err := raftactor.Open(p.System, "busy", o, func(*int, int) (int, error) { return 0, nil })
	must(t, err)
	t.Cleanup(func() { p.Disk.Heal(); busy.Close(context.Background()) })
	p.Disk.SetSyncTime(simtest.Forever)
	_, _ = busy.Propose(withDeadline(t), 1)
}

func TestAnIdleLeaderOnAHangingDiskNeedsASuccessor(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		all[1].Options.Priority, all[2].Options.Priority = raftactor.NeverLeads, raftactor.NeverLeads
		g := startSickGroup(t, all)
		hangStoreOf(t, all[0])
		g.expect(exitFailed, "Member 1 leads, but serves no requests", "status", "--group", "g")
	})
}

// The leader hands over at its next write, so the group works.
func TestAnIdleLeaderOnAHangingDiskIsAWarning(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		hangStoreOf(t, g.processes[0])
		g.expect(exitOK, "may lose no more members. Member 1 cannot vote", "status", "--group", "g")
		g.expect(exitFailed, "STORAGE_STALLED", "status", "--group", "g", "--wait")
		_, err := g.values[1].Propose(withDeadline(t), 1)
		must(t, err)
	})
}

// It hears no more from its group, so it keeps its role for a moment.
func TestARemovedLeaderIsNoSecondLeader(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		client := raft.NewClient(g.processes[0].System, g.values[0].PID())
		defer client.Close()
		must(t, client.RemoveMember(withDeadline(t), 1))
		time.Sleep(50 * time.Millisecond)
		g.expect(exitOK, "The group works", "status", "--group", "g")
	})
}
