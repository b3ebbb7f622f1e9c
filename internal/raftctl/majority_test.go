package raftctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheStatusShowsPrioritiesAndUnfitMembers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(k int, o *raftactor.Options) {
			o.Insecure, o.Priority = true, []int{5, 0, raftactor.NeverLeads}[k]
		})
		at := hosts[0].options.Address
		timed(t, exitOK, "leads no group", "process", "drain", "--insecure", "--at", at)
		timed(t, exitOK, "member 1 has the priority 5, and is unfit to lead: its process is "+
			"drained\nmember 3 never leads\n", "status", "--group", "g0000", "--insecure", "--at", at)
	})
}

func TestTheStatusSaysWhyTheHighestPriorityDoesNotLead(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(k int, o *raftactor.Options) {
			o.Insecure, o.Priority = true, []int{5, 0, 0}[k]
		})
		must(t, hosts[0].values["g0000"].TransferLeadership(withDeadline(t), 3))
		time.Sleep(time.Minute)
		at := hosts[0].options.Address
		timed(t, exitOK, "member 1 has the priority 5\nmember 3 leads because an operator has "+
			"placed it", "status", "--group", "g0000", "--insecure", "--at", at)
	})
}

func TestADrainWarnsOfGroupsThatNeedTheProcess(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		drain := []string{"process", "drain", "--insecure", "--at", hosts[0].options.Address}
		if code, _, stderr := ctl(drain...); code != exitOK || stderr != "" {
			t.Errorf("got %d and %q, want no warning", code, stderr)
		}
		must(t, hosts[2].values["g0001"].Close(t.Context()))
		hosts[0].expectTotals(0, 7)
		const want = "1 group would have no quorum: g0001\n"
		if code, _, stderr := ctl(drain...); code != exitOK || !strings.HasSuffix(stderr, want) {
			t.Errorf("got %d and %q, want %q", code, stderr, want)
		}
	})
}

func TestADrainDoesNotWarnOfAGroupThatHasNoMajorityAnyway(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[1].Kill()
		g.processes[2].Kill()
		g.propose()
		code, _, stderr := ctl("process", "drain", "--insecure", "--at", g.processes[0].Address)
		if code != exitOK || stderr != "" {
			t.Errorf("got %d and %q, want no warning", code, stderr)
		}
	})
}

// fillDisks starts a group for large commands, and fills the disks of the processes in [from, to).
// It returns member 1, which leads.
func (g *sickGroup) fillDisks(from, to int) *raftactor.Value[int, string, int] {
	t := g.t
	var values []*raftactor.Value[int, string, int]
	for _, p := range g.processes {
		v, err := raftactor.Open(p.System, "large", p.Options,
			func(*int, string) (int, error) { return 0, nil })
		must(t, err)
		t.Cleanup(func() {
			p.Disk.Heal()
			v.Close(context.Background())
		})
		values = append(values, v)
	}
	must(t, values[0].TransferLeadership(withDeadline(t), 1))
	for _, p := range g.processes[from:to] {
		p.Disk.Fill(0)
	}
	time.Sleep(30 * time.Second)
	return values[0]
}

func TestFullFollowersAreNamedThroughALeaderWithRoom(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := &sickGroup{t: t, processes: simtest.Of(t).Processes(3)}
		leader := g.fillDisks(1, 3)
		operator := simtest.Of(t).Process()
		_, _ = leader.Propose(withDeadline(t), strings.Repeat("x", 600<<10)) // it is refused
		time.Sleep(time.Second)
		g.expect(exitFailed, "Make space on the full disk of member 2 or 3", "status", "--all")
		_, table, _ := ctl("status", "--group=large", "--insecure", "--at", g.processes[0].Address)
		if strings.Count(table, "DISK_") != 4 || strings.Count(table, "DISK_FULL") != 4 {
			t.Errorf("got %s\nwant DISK_FULL in the row and in one line of each full member", table)
		}
		operator.Cut(g.processes[1:]...)
		newSystem = func() *actor.ActorSystem { return operator.System }
		g.expect(exitFailed, "Make space on the full disk of member 2 or 3", "status", "--all")
	})
}

// An operator who makes room only where the error says would otherwise have to return twice.
func TestOneRefusedCommandRevealsAllFullDisks(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for want, count := range map[string]int{"1 or 2:": 2, "1 and 2 and 3:": 3} {
		simulateAs(t, fmt.Sprint(count), func(t *testing.T) {
			g := &sickGroup{t: t, processes: simtest.Of(t).Processes(3)}
			g.processes[2].Disk.SetSize(32 << 20) // little room, but enough
			leader := g.fillDisks(0, count)
			for range 2 { // the second command finds only old reports
				_, err := leader.Propose(withDeadline(t), strings.Repeat("x", 600<<10))
				names := strings.Join([]string{"member 1", "member 2", "member 3"}[:count], " and ")
				if !errors.Is(err, raft.ErrNoSpace) || !strings.Contains(err.Error(), names+":") {
					t.Errorf("got %v, want no room on the disk of %s", err, names)
				}
				time.Sleep(5 * time.Second)
				g.expect(exitFailed, "the full disk of member "+want, "status", "--all")
				time.Sleep(time.Minute)
			}
			for _, p := range g.processes {
				p.Disk.Heal()
			}
			g.expect(exitOK, "may lose 1 member", "status", "--all", "--wait")
		})
	}
}

func TestARefusalDoesNotNameAMemberThatIsDown(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := &sickGroup{t: t, processes: simtest.Of(t).Processes(3)}
		leader := g.fillDisks(0, 3)
		g.processes[2].Kill()
		_, err := leader.Propose(withDeadline(t), strings.Repeat("x", 600<<10))
		if want := "of member 1 and member 2:"; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want no room on the disk %s", err, want)
		}
	})
}

// Small commands, reads and backups go on with full disks, and the stop would end them.
func TestADrainWarnsOfAGroupWithFullDisks(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, hang := range map[string]func(*sickGroup){
		"disk": func(g *sickGroup) { g.processes[2].Disk.SetSyncTime(simtest.Forever) },
		"machines": func(g *sickGroup) {
			g.delays[1].Store(int64(time.Hour))
			g.delays[2].Store(int64(time.Hour))
		},
	} {
		simulateAs(t, name, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			neighbor := g.fillDisks(0, 3)
			_, _ = neighbor.Propose(withDeadline(t), strings.Repeat("x", 600<<10)) // it is refused
			time.Sleep(10 * time.Second)
			hang(g)
			go g.values[0].Propose(withDeadline(t), 1)
			time.Sleep(100 * time.Millisecond)
			_, _, got := ctl("process", "drain", "--insecure", "--at", g.processes[0].Address)
			// A new leader has not heard from the hanging disk, and counts its member as absent.
			if !strings.Contains(got, "in time: g") && !strings.Contains(got, "no quorum: g") {
				t.Errorf("got %q, want a warning about g", got)
			}
		})
	}
}

func TestADrainWarnsIfTheMajorityWouldNeedANearlyFullDisk(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		for _, p := range g.processes[1:] {
			p.Disk.Fill(0)
			time.Sleep(3 * time.Second)
			g.expect(exitOK, "rely on a voter with a nearly full disk: g", "process", "drain")
		}
	})
}

func TestARemovalWarnsIfTheMajorityNeedsAStalledDisk(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[1].Disk.SetSyncTime(2 * time.Second)
		_, err := g.values[0].Propose(withDeadline(t), 1)
		must(t, err)
		time.Sleep(1500 * time.Millisecond)
		g.expect(exitOK, "check the status of 1 group", "members", "remove", "3", "--group", "g")
	})
}

func TestADrainWarnsOfCertificatesWithWhichTheProcessCannotStart(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(3)
		simtest.Of(t).Secure(p...)
		startSickGroup(t, p)
		must(t, os.Remove(p[0].Options.TLS+".key"))
		time.Sleep(5 * time.Second)
		timed(t, exitOK, "read the problem TRANSPORT of 1 group",
			"process", "drain", "--at", p[0].Address, "--tls", p[1].Options.TLS)
	})
}

func TestARemovalThatFailsForOneGroupStillWarnsOfAnother(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		first := g.processes[0]
		alone := first.Options
		alone.Founders = "1=" + first.Address
		v, err := raftactor.Open(first.System, "alone", alone,
			func(*int, int) (int, error) { return 0, nil })
		must(t, err)
		defer v.Close(t.Context())
		g.processes[1].Disk.Fill(0)
		time.Sleep(3 * time.Second)
		g.expect(exitFailed, "has not answered raftctl: g", "process", "remove", first.Address)
	})
}

func TestARemovalWarnsIfTheMajorityNeedsANearlyFullDisk(t *testing.T) {
	for _, command := range []string{"members", "process"} {
		simulateAs(t, command, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			g.processes[1].Disk.Fill(0)
			time.Sleep(3 * time.Second)
			args := []string{command, "remove", g.processes[0].Address}
			if command == "members" {
				args = []string{command, "remove", "1", "--group", "g"}
			}
			g.expect(exitOK, "DISK_NEARLY_FULL, or has not answered raftctl: g", args...)
		})
	}
}

func TestADrainWarnsIfTheMajorityWouldNeedAHangingDisk(t *testing.T) {
	sampletest.SkipIfQuick(t)
	write := func(g *sickGroup) {
		_, err := g.values[0].Propose(withDeadline(g.t), 1)
		must(g.t, err)
	}
	for name, test := range map[string]struct {
		hanging, drained int
		before           func(*sickGroup)
	}{
		"long after a write":       {2, 0, (*sickGroup).propose},
		"right after a write":      {2, 1, write},
		"only the handover writes": {2, 0, func(*sickGroup) {}},
		"the disk of the leader": {0, 1, func(g *sickGroup) {
			go g.values[0].Propose(withDeadline(g.t), 1)
			time.Sleep(10 * time.Millisecond)
		}},
	} {
		simulateAs(t, name, func(t *testing.T) {
			g := startSickGroup(t, simtest.Of(t).Processes(3))
			g.processes[test.hanging].Disk.SetSyncTime(simtest.Forever)
			test.before(g)
			timed(t, exitOK, "1 group would have no quorum: g", "process", "drain", "--insecure",
				"--at", g.processes[test.drained].Address)
		})
	}
}

func TestADrainWarnsIfACommandInFlightHangsTheOtherMachines(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		for _, p := range g.processes {
			p.Disk.SetSyncTime(200 * time.Millisecond)
		}
		g.delays[0].Store(int64(time.Hour))
		g.delays[1].Store(int64(time.Hour))
		go g.values[0].Propose(withDeadline(t), 1)
		time.Sleep(10 * time.Millisecond)
		timed(t, exitOK, "1 group would have no member that applies commands: g",
			"process", "drain", "--insecure", "--at", g.processes[2].Address)
	})
}

// The leader knows better than raftctl which voters work.
func TestADrainDoesNotWarnOfAVoterThatOnlyTheOperatorCannotReach(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g, operator := startSickGroup(t, simtest.Of(t).Processes(3)), simtest.Of(t).Process()
		operator.Cut(g.processes[1])
		newSystem = func() *actor.ActorSystem { return operator.System }
		code, _, stderr := ctl("process", "drain", "--insecure", "--at", g.processes[2].Address)
		if code != exitOK || stderr != "" {
			t.Errorf("got %d and %q, want no warning", code, stderr)
		}
	})
}

// Nothing but the leader's roll call writes, so no status shows these faults.
func TestADrainOfAnIdleFollowerWarnsOfAFaultThatHasJustBegun(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, fail := range map[string]func(*simtest.Process){
		"disk":    func(p *simtest.Process) { p.Disk.SetSyncTime(simtest.Forever) },
		"silence": (*simtest.Process).Silence,
	} {
		for _, voters := range []int{3, 4} {
			simulateAs(t, fmt.Sprint(name, voters), func(t *testing.T) {
				g := startSickGroup(t, simtest.Of(t).Processes(voters))
				fail(g.processes[1])
				timed(t, exitOK, "1 group would have no quorum: g", "process", "drain",
					"--insecure", "--at", g.processes[2].Address)
				status, err := g.values[0].Status(t.Context())
				if err != nil || len(status.Members) != voters {
					t.Errorf("got %v, %v, want all members", status.GetMembers(), err)
				}
			})
		}
	}
}
